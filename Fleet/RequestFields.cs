using System.Globalization;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Time;

namespace Cloud.Fleet;

/// <summary>Reads the fields of a request, and keeps the first fault. An absent field gives null.</summary>
internal sealed class RequestFields
{
    internal FleetChange.Invalid? Fault { get; private set; }

    internal void Rule(bool holds, string field, string why) => Fault ??= holds ? null : new(field, why);

    internal void Name(string name) => Rule(
        RollupName.IsValid(name),
        "name",
        $"{RollupName.Quote(name)} cannot be a rollup's name. {RollupName.Rule} "
            + "It is none of the gateway's paths, such as rpc.");

    internal UInt256? Ether(string field, decimal? ether)
    {
        bool isAmount = EtherAmount.TryParse(ether?.ToString(CultureInfo.InvariantCulture), out UInt256 wei);
        Rule(ether is null || isAmount, field, $"{field} is an amount of ETH such as 7.5, with up to 18 decimals.");
        return isAmount ? wei : (UInt256?)null;
    }

    internal TimeSpan? Duration(string field, string? text)
    {
        TimeSpan duration = default;
        Rule(text is null || Durations.TryParse(text, out duration), field, $"{field} is a duration such as 12s.");

        // The genesis file has whole milliseconds.
        return text is null ? null : TimeSpan.FromMilliseconds((long)Math.Round(duration.TotalMilliseconds));
    }

    internal TimeSpan? DurationFromZero(string field, string? text) =>
        Durations.Parse(text) == TimeSpan.Zero ? TimeSpan.Zero : Duration(field, text);

    internal Address? Account(string field, string? text)
    {
        bool isAddress = Address.TryParse(text, null, out Address address) && !address.IsZero;
        Rule(!TypedAddress.HasWrongChecksum(text), field, $"{field} is {TypedAddress.WrongChecksum}.");
        Rule(text is null || isAddress, field, $"{field} is an address: 0x and 40 hex digits, not all zero.");
        return text is null ? (Address?)null : address;
    }
}
