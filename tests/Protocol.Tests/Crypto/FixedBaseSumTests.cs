using System.Numerics;
using Cloud.Protocol.Crypto;
using FsCheck;
using FsCheck.Fluent;
using static Cloud.Protocol.Tests.Crypto.Points;

namespace Cloud.Protocol.Tests.Crypto;

public sealed class FixedBaseSumTests
{
    [Fact]
    public void The_sum_is_that_of_the_multiples_also_where_points_are_equal_opposite_or_at_infinity()
    {
        Blst.EnsureLoaded();
        Prop.ForAll(Gen.Choose(-2, 2).Zip(Scalars).ArrayOf().ToArbitrary(), Gen.Choose(2, 12).ToArbitrary(), (terms, window) =>
        {
            FixedBaseSum sum = new([.. terms.Select(term => Times(term.Item1))], window);
            BigInteger expected = terms.Aggregate(BigInteger.Zero, (all, term) => all + (term.Item1 * term.Item2));
            Assert.Equal(Compressed(Times(expected)), Compressed(sum.Of([.. terms.Select(term => ScalarOf(term.Item2))])));
        }).QuickCheckThrowOnFailure();
    }
}
