using System.Text.Json;
using Cloud.Deployment.Fees;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using static System.FormattableString;

namespace Cloud.Deployment.Governance;

/// <summary>Governed values as people read them. The owner chooses them, so any number must be printable.</summary>
public static class GovernanceText
{
    private static readonly (ulong Seconds, string Unit)[] Units = [(86_400, "d"), (3600, "h"), (60, "m"), (1, "s")];

    /// <summary>A term's name on the command line, such as <c>min-committee</c>.</summary>
    public static string NameOf(RollupTerm term) => JsonNamingPolicy.KebabCaseLower.ConvertName(term.ToString());

    /// <summary>A term's value with its unit.</summary>
    public static string ValueOf(RollupTerm term, UInt256 value) => term switch
    {
        RollupTerm.Stake => EtherAmount.Text(value),
        RollupTerm.OpenRegistration when value <= UInt256.One => value.IsZero ? "off" : "on",
        >= RollupTerm.EquivocationPenalty and <= RollupTerm.ReporterReward => $"{value} basis points",
        _ when IsPeriod(term) && value.IsUInt64 => Period((ulong)value),
        _ => value.ToString(),
    };

    /// <summary>The floor that fee terms give, such as <c>200 % of L1's price of data, from 1 to 5 gwei</c>.</summary>
    public static string ValueOf(FeeTerms terms)
    {
        ArgumentNullException.ThrowIfNull(terms);
        (decimal least, decimal most) = (terms.MinFloor / 1e9m, terms.MaxFloor / 1e9m);
        return Invariant($"{terms.MarginPercent} % of L1's price of data, from {least} to {most} gwei");
    }

    /// <summary>Whether a term counts seconds.</summary>
    public static bool IsPeriod(RollupTerm term) =>
        term is RollupTerm.AbsenceWindow or RollupTerm.ChallengePeriod or RollupTerm.ShortChallengePeriod
            or RollupTerm.StandbyDelay;

    /// <summary>A number of seconds, such as <c>3d 2h</c>.</summary>
    public static string Period(ulong seconds)
    {
        List<string> parts = [];
        foreach ((ulong length, string unit) in Units.Where(unit => seconds >= unit.Seconds))
        {
            parts.Add(Invariant($"{seconds / length}{unit}"));
            seconds %= length;
        }

        return parts.Count == 0 ? "0s" : string.Join(' ', parts);
    }

    /// <summary>A Unix time in UTC, such as <c>2027-01-31T12:00:00Z</c>.</summary>
    public static string Time(ulong time) => Invariant($"{Instant(time):s}Z");

    /// <summary>A Unix time; the end of the year 9999 for a later one.</summary>
    public static DateTimeOffset Instant(ulong time) =>
        DateTimeOffset.FromUnixTimeSeconds((long)Math.Min(time, (ulong)DateTimeOffset.MaxValue.ToUnixTimeSeconds()));
}
