using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;

namespace Cloud.Execution.Processing;

/// <summary>The addresses at which the OP Stack has its contracts, 0x4200..0000 to 0x4200..0042.</summary>
/// <remarks>
/// Tools call them with ether. Where one has no code, such a call succeeds, and nobody can ever spend what it kept.
/// </remarks>
internal static class ReservedAddresses
{
    private const int Count = 0x43;

    /// <summary>All of them, in order.</summary>
    public static ImmutableArray<Address> All { get; } = [.. Enumerable.Range(0, Count).Select(At)];

    /// <summary>Code that reverts every call with the reason "not on this chain".</summary>
    /// <remarks>Its first ten bytes copy the other 100, an Error(string), to memory and revert with them.</remarks>
    public static Bytes RevertingCode { get; } = Bytes.FromHex(
        $"0x6064600a5f3960645ffd08c379a0{32:x64}{17:x64}"
        + Convert.ToHexStringLower("not on this chain"u8).PadRight(64, '0'));

    /// <summary>Whether a call would end at one of them that has no code, as in an older rollup's genesis.</summary>
    /// <param name="state">The chain's state.</param>
    /// <param name="to">The call's receiver.</param>
    /// <returns>False for every other address.</returns>
    public static bool IsVacant(IStateReader state, in Address to)
    {
        ArgumentNullException.ThrowIfNull(state);
        return to >= All[0] && to <= All[^1]
            && !(state.TryGetAccount(in to, out Account account) && account.CodeHash != Keccak256.OfEmpty);
    }

    private static Address At(int last) => new([0x42, .. new byte[Address.Length - 2], (byte)last]);
}
