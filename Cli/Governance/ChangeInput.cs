using System.Globalization;
using Cloud.Cli.Funds;
using Cloud.Deployment.Fees;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Time;

namespace Cloud.Cli.Governance;

/// <summary>Reads changes whose values need more than an address.</summary>
internal static class ChangeInput
{
    private static readonly string[] TimeFormats =
        ["yyyy-MM-dd'T'HH:mm:ss'Z'", "yyyy-MM-dd'T'HH:mm:sszzz", "yyyy-MM-dd'T'HH:mm'Z'", "yyyy-MM-dd'T'HH:mmzzz"];

    /// <summary>The names of all terms, with commas between.</summary>
    public static string TermNames => string.Join(", ", Enum.GetValues<RollupTerm>().Select(GovernanceText.NameOf));

    /// <summary>Reads a term's name and its new value.</summary>
    public static Checked<GovernedChange> Term(string name, string text)
    {
        if (Enum.GetValues<RollupTerm>().Where(term => GovernanceText.NameOf(term) == name).ToArray() is not [var term])
        {
            return new Refusal($"there is no term '{name}'", $"name one of {TermNames}");
        }

        (UInt256? value, string form) = term switch
        {
            RollupTerm.Stake => (EtherAmount.TryParse(text, out UInt256 wei) ? wei : null, "an amount of ETH"),
            RollupTerm.OpenRegistration =>
                (text is "on" ? UInt256.One : text is "off" ? UInt256.Zero : null, "on or off"),
            _ when GovernanceText.IsPeriod(term) => (Seconds(text), "whole seconds, such as 0s, 90m or 3d"),
            _ => ((UInt256?)Number(text), "a whole number"),
        };
        return value is { } given
            ? new GovernedChange.SetTerm(term, given)
            : new Refusal($"the value of {name} is '{text}'", $"give {form}");
    }

    /// <summary>Reads a fork's name and its time, or that it is cancelled.</summary>
    public static Checked<GovernedChange> Fork(string name, string? at, bool cancels)
    {
        if (L2Fork.IdOf(name) is not { } id)
        {
            return new Refusal($"'{name}' is no name of a fork", "give 1 to 32 lower-case letters, digits and hyphens");
        }

        // Nodes would stop at a mistyped one.
        if (!cancels && name.Split('-')[0] is "gas" or "weighed" or "data" && !new L2Fork(id, 0).IsKnown)
        {
            return new Refusal(
                $"'{name}' sets no limit",
                "give gas-N, weighed-gas-N or data-N with N from 1 to 99999, "
                    + "and add a word such as -again to use a name twice");
        }

        if (at is null != cancels)
        {
            return new Refusal("a fork needs either --at or --cancel", "give one of them");
        }

        // The time zero would cancel the fork.
        ulong? time = at is null ? 0 : (Number(at) ?? Instant(at)) is { } given ? Math.Max(1, given) : null;
        return time is { } seconds && seconds <= (ulong)DateTimeOffset.MaxValue.ToUnixTimeSeconds()
            ? new GovernedChange.SetFork(new L2Fork(id, seconds))
            : new Refusal($"--at is '{at}'", "give Unix seconds, or a time with its zone such as 2027-03-01T12:00Z");
    }

    /// <summary>Reads fee terms. The contract checks their ranges; here they must only fit its types.</summary>
    public static Checked<GovernedChange> Fees(string margin, string least, string most) =>
        Number(margin) is not { } percent || percent > ushort.MaxValue
            ? new Refusal($"--margin is '{margin}'", "give whole percent from 100 to 1000")
        : Gwei(least) is not { } minFloor || Gwei(most) is not { } maxFloor
            ? new Refusal($"the floors are '{least}' and '{most}'", "give gwei up to 1000, with at most 9 decimals")
        : new GovernedChange.SetFeeTerms(new FeeTerms((uint)percent, minFloor, maxFloor));

    private static ulong? Gwei(string text) =>
        EtherAmount.TryParse(text, out UInt256 scaled) && (scaled % 1_000_000_000UL).IsZero
        && scaled / 1_000_000_000UL is { IsUInt64: true } wei
            ? (ulong)wei
            : null;

    private static ulong? Number(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number) ? number : null;

    private static ulong? Instant(string text) => DateTimeOffset.TryParseExact(
        text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
        ? (ulong)Math.Max(0, time.ToUnixTimeSeconds())
        : null;

    private static UInt256? Seconds(string text) =>
        Durations.Parse(text) is { TotalDays: <= 365 } period && period.Ticks % TimeSpan.TicksPerSecond == 0
            ? (UInt256)(ulong)period.TotalSeconds
            : (UInt256?)null;
}
