using Cloud.Replica.Views;

namespace Cloud.Gateway.Addresses;

/// <summary>The consecutive blocks that an <see cref="AddressIndex"/> covers.</summary>
/// <param name="Low">The oldest block.</param>
/// <param name="High">The newest block.</param>
/// <param name="HighHash">Hash of the newest block, which ties the whole range to one chain.</param>
internal sealed record IndexedRange(ulong Low, ulong High, Hash256 HighHash)
{
    /// <summary>Older blocks can lack their <see cref="InternalCalls"/>; 0 if none does.</summary>
    public ulong CallsFrom { get; init; }

    /// <summary>Whether the indexed blocks are those of a chain.</summary>
    public bool IsOf(ReplicaView view) => view.FindHeader(High)?.ComputeHash() == HighHash;
}
