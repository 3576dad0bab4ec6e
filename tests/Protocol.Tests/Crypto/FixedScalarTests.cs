using System.Numerics;
using Cloud.Ethereum.Crypto;
using FsCheck;
using FsCheck.Fluent;
using static Cloud.Protocol.Tests.Crypto.Points;

namespace Cloud.Protocol.Tests.Crypto;

public sealed class FixedScalarTests
{
    [Fact]
    public void The_multiple_is_the_librarys_also_of_the_point_at_infinity_and_by_roots_of_unity()
    {
        Gen<BigInteger> roots = Gen.Choose(0, 383).Select(power => BigInteger.ModPow(7, (Order - 1) / 384 * power, Order));
        Prop.ForAll(Scalars.ToArbitrary(), Gen.OneOf(Scalars, roots).ToArbitrary(), (point, scalar) =>
            Assert.Equal(Compressed(Times(point * scalar)), Compressed(new FixedScalar((scalar + Order) % Order).Times(Times(point))))).QuickCheckThrowOnFailure();
    }
}
