using System.Numerics;
using Cloud.Ethereum.Primitives;

namespace Cloud.Protocol.Tests.Primitives;

/// <summary>
/// Operands that reach the corrections of a quotient's digit. Evenly drawn ones meet some of them once in 2^64 times.
/// </summary>
public sealed class DivisionTests
{
    private const ulong Top = 1UL << 63;

    private static readonly ulong[] Edges = [0, 1, 2, Top - 1, Top, Top + 1, ulong.MaxValue - 1, ulong.MaxValue];

    private readonly Random _random = new(2011);

    [Fact]
    public void The_reciprocal_of_a_limb_is_exact_at_both_ends_and_inside_of_every_estimate()
    {
        for (ulong prefix = 256; prefix < 512; prefix++)
        {
            for (ulong i = 0; i < 200; i++)
            {
                ulong first = prefix << 55;
                foreach (ulong divisor in (ulong[])[first + i, first + (1UL << 55) - 1 - i, first + (Even() >> 9)])
                {
                    Assert.Equal((ulong)(UInt128.MaxValue / divisor), Reciprocal.Of(divisor));
                }
            }
        }
    }

    [Fact]
    public void The_reciprocal_of_two_limbs_is_exact_on_both_sides_of_a_step()
    {
        BigInteger ones = (BigInteger.One << 192) - 1;
        for (int i = 0; i < 30_000; i++)
        {
            // The greatest divisor that has the same reciprocal as the drawn one.
            BigInteger drawn = Join(Limb(), Limb() | Top);
            BigInteger last = ones / (ones / drawn);
            foreach (BigInteger divisor in (BigInteger[])[drawn, last, last + 1])
            {
                if (divisor.GetBitLength() == 128)
                {
                    ulong reciprocal = Reciprocal.Of((ulong)(divisor >> 64), (ulong)(divisor & ulong.MaxValue));
                    Assert.Equal(ones / divisor, Join(reciprocal, 1));
                }
            }
        }
    }

    [Fact]
    public void Multiples_of_a_divisor_of_any_length_and_their_neighbours_divide_exactly()
    {
        for (int i = 0; i < 256 * 120; i++)
        {
            int bits = 1 + (i % 256);
            BigInteger divisor = Number(bits);
            BigInteger multiple = divisor * (Number(256) >> bits >> (_random.Next(2) * _random.Next(256)));
            foreach (BigInteger rest in (BigInteger[])[0, 1, divisor - 1, Number(256) % divisor])
            {
                Divides(multiple + rest, divisor);
            }
        }
    }

    [Fact]
    public void A_dividend_that_starts_with_nearly_the_divisor_divides_exactly()
    {
        // Equal upper digits make the estimate 2^64.
        for (int i = 0; i < 256 * 120; i++)
        {
            int bits = 1 + (i % 256);
            BigInteger divisor = Number(bits);
            BigInteger below = BigInteger.Max(0, divisor - Number(1 + _random.Next(bits)));
            Divides(below << _random.Next(257 - bits), divisor);
            Reduces(below, BigInteger.One << _random.Next(256), divisor);
            Reduces(below, (BigInteger.One << 256) - 1, divisor);
        }
    }

    [Fact]
    public void Sums_and_products_are_reduced_exactly_by_a_modulus_of_any_length()
    {
        for (int i = 0; i < 256 * 120; i++)
        {
            BigInteger modulus = Number(1 + (i % 256));
            BigInteger left = Number(256);
            Reduces(left, Number(256), modulus);
            Reduces(Number(1 + _random.Next(256)), Number(1 + _random.Next(256)), modulus);
            Reduces(left - (left % modulus), Number(256), modulus);
            Reduces(left % modulus, modulus - 1, modulus);
        }
    }

    private static void Divides(BigInteger dividend, BigInteger divisor)
    {
        UInt256.DivRem((UInt256)dividend, (UInt256)divisor, out UInt256 quotient, out UInt256 remainder);
        BigInteger wrapped = (BigInteger)(UInt256)dividend;
        Assert.Equal(BigInteger.DivRem(wrapped, divisor), ((BigInteger)quotient, (BigInteger)remainder));
    }

    private static void Reduces(BigInteger left, BigInteger right, BigInteger modulus)
    {
        (UInt256 x, UInt256 y, UInt256 m) = ((UInt256)left, (UInt256)right, (UInt256)modulus);
        Assert.Equal(left * right % modulus, (BigInteger)UInt256.MulMod(x, y, m));
        Assert.Equal((left + right) % modulus, (BigInteger)UInt256.AddMod(x, y, m));
    }

    private static BigInteger Join(ulong low, ulong high) => ((BigInteger)high << 64) | low;

    // Exactly so many bits. The edges are aligned at the top, where normalising a divisor puts them back.
    private BigInteger Number(int bits) =>
        (BigInteger)(new UInt256(Limb(), Limb(), Limb(), Limb() | Top) >> (256 - bits));

    private ulong Limb() => _random.Next(2) == 0 ? Edges[_random.Next(Edges.Length)] : Even();

    private ulong Even() => (ulong)_random.NextInt64(long.MinValue, long.MaxValue);
}
