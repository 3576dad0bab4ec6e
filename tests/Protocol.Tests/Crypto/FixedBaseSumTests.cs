using System.Numerics;
using Cloud.Ethereum.Crypto;
using FsCheck;
using FsCheck.Fluent;
using static Cloud.Protocol.Tests.Crypto.Points;

namespace Cloud.Protocol.Tests.Crypto;

public sealed class FixedBaseSumTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_sum_is_that_of_the_multiples_also_where_points_are_equal_opposite_or_at_infinity(bool usesLanes)
    {
        Blst.EnsureLoaded();
        Prop.ForAll(Gen.Choose(-2, 2).Zip(Scalars).ArrayOf().ToArbitrary(), Gen.Choose(2, 12).ToArbitrary(), (terms, window) =>
        {
            FixedBaseSum sum = new([.. terms.Select(term => Times(term.Item1))], window);
            BigInteger expected = terms.Aggregate(BigInteger.Zero, (all, term) => all + (term.Item1 * term.Item2));
            Assert.Equal(Compressed(Times(expected)), Compressed(sum.Of([.. terms.Select(term => ScalarOf(term.Item2))], usesLanes)));
        }).QuickCheckThrowOnFailure();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Sums_that_are_made_together_of_more_terms_than_share_an_inversion_are_each_their_own(bool usesLanes)
    {
        (BigInteger Point, BigInteger Scalar)[] terms = [.. Enumerable.Range(2, 150).Select(static i => (BigInteger.ModPow(i, 77, Order), BigInteger.ModPow(i, 99, Order)))];
        Blst.P1[] sums = new Blst.P1[3];
        new FixedBaseSum([.. terms.Select(static term => Times(term.Point))], window: 7).Of([.. terms.Select(static term => ScalarOf(term.Scalar))], sums, usesLanes);
        Assert.Equal(terms.Chunk(50).Select(static own => Compressed(Times(own.Select(static term => term.Point * term.Scalar).Aggregate(BigInteger.Add)))), sums.Select(Compressed));
    }
}
