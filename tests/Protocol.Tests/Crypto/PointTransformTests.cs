using System.Numerics;
using Cloud.Ethereum.Crypto;
using FsCheck;
using FsCheck.Fluent;
using static Cloud.Protocol.Tests.Crypto.Points;

namespace Cloud.Protocol.Tests.Crypto;

public sealed unsafe class PointTransformTests
{
    private const int Length = PointTransform.Length;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_transform_of_points_is_that_of_their_scalars_also_where_they_are_equal_or_at_infinity(bool usesLanes)
    {
        PointTransform transform = new(usesLanes);
        BigInteger[] roots = [.. Enumerable.Range(0, Length).Select(static i => BigInteger.ModPow(7, (Order - 1) / Length * i, Order))];
        Gen<BigInteger[]> inputs = Gen.OneOf(Scalars.ArrayOf(Length), Gen.Choose(0, 1).Select(static small => (BigInteger)small).ArrayOf(Length));
        Prop.ForAll(inputs.ToArbitrary(), scalars =>
        {
            Blst.P1[] transformed = new Blst.P1[Length];
            fixed (Blst.P1* points = scalars.Select(Times).ToArray(), result = transformed)
            {
                transform.Apply(result, points);
            }

            Assert.Equal(
                Enumerable.Range(0, Length).Select(k => Compressed(Times(scalars.Select((scalar, i) => scalar * roots[i * k % Length]).Aggregate(BigInteger.Add)))),
                transformed.Select(Compressed));
        }).Check(Config.QuickThrowOnFailure.WithMaxTest(8));
    }
}
