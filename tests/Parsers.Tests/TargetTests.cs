using System.Text;

namespace Cloud.Parsers.Tests;

public sealed class TargetTests
{
    private const int Cases = 3_000;

    public static TheoryData<string> Names => [.. Target.All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Changed_input_is_accepted_or_rejected_without_an_exception(string name)
    {
        using Target target = Target.All[name]();
        byte[][] seeds = [.. target.Seeds()];
        Assert.All(seeds, seed => Assert.True(target.Accepts(seed), Encoding.UTF8.GetString(seed)));

        Random random = new(1);
        int accepted = 0;
        for (int i = 0; i < Cases; i++)
        {
            byte[] input = seeds[random.Next(seeds.Length)];
            for (int changes = random.Next(1, 3); changes > 0 && input.Length > 0; changes--)
            {
                input = Change(input, random);
            }

            if (Record.Exception(() => accepted += target.Accepts(input) ? 1 : 0) is { } exception)
            {
                Assert.Fail($"{exception}\nThe input: {Convert.ToHexString(input)}");
            }
        }

        Assert.InRange(accepted, 1, Cases - 1);
    }

    private static byte[] Change(byte[] input, Random random)
    {
        int at = random.Next(input.Length), end = Math.Min(at + random.Next(1, 9), input.Length);
        byte[] token = Encoding.UTF8.GetBytes(Target.Tokens[random.Next(Target.Tokens.Length)]);
        return random.Next(7) switch
        {
            0 => input[..at],
            1 => [.. input[..at], .. input[end..]],
            2 => [.. input[..at], .. token, .. input[at..]],
            3 => WithValue(input, at, token),
            4 => [.. input[..at], (byte)random.Next(256), .. input[(at + 1)..]],
            _ => [.. input[..at], (byte)(input[at] ^ (1 << random.Next(8))), .. input[(at + 1)..]],
        };
    }

    /// <summary>Replaces the next value of JSON that follows a colon, as far as it has no comma.</summary>
    private static byte[] WithValue(byte[] input, int at, byte[] value)
    {
        int start = at + input.AsSpan(at).IndexOf((byte)':') + 1;
        return [.. input[..start], .. value, .. input[(start + Math.Max(input.AsSpan(start).IndexOfAny(",}"u8), 0))..]];
    }
}
