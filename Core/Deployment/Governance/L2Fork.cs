using System.Text;
using Cloud.Ethereum;

namespace Cloud.Deployment.Governance;

/// <summary>A change of the L2's rules, as the rollup contract lists it.</summary>
/// <param name="Id">Its name in ASCII, filled up with zeros.</param>
/// <param name="Time">Unix seconds. The rules apply to blocks with this timestamp or a later one.</param>
public sealed record L2Fork(Hash256 Id, ulong Time)
{
    /// <summary>Its name; the hex digits of an id that is no name.</summary>
    public string Name =>
        Encoding.ASCII.GetString(Id.ToArray()).TrimEnd('\0') is var name && IdOf(name) == Id ? name : Id.ToString();

    /// <summary>Whether this release can apply it.</summary>
    public bool IsKnown => Rules is not null || Capacity is not null;

    /// <summary>The gas target or data limit that it sets; null for a fork of another kind.</summary>
    internal CapacityFork? Capacity => CapacityFork.Of(Name);

    /// <summary>The EVM's rules that it switches on; null for none that this release has.</summary>
    public Fork? Rules =>
        Enum.GetValues<Fork>().Cast<Fork?>()
            .FirstOrDefault(fork => string.Equals($"{fork}".ToLowerInvariant(), Name, StringComparison.Ordinal));

    /// <summary>The id of a name: 1 to 32 lower-case letters, digits and hyphens.</summary>
    /// <returns>Null for any other text.</returns>
    public static Hash256? IdOf(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name.Length is >= 1 and <= Hash256.Length
            && name.All(static letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-')
            ? new Hash256(Encoding.ASCII.GetBytes(name.PadRight(Hash256.Length, '\0')))
            : null;
    }
}
