using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Replica.Chain;

/// <summary>Checkpoints that L1 can never take, because the proof window of one at or below them has ended.</summary>
/// <remarks>What builds on them is lost too, although its own window may be open for days.</remarks>
internal sealed class LostCheckpoints
{
    private readonly List<(CheckpointHeader Header, bool Binds, ulong L1Block)> _lost = [];

    /// <summary>The hashes of their headers.</summary>
    internal IEnumerable<Hash256> Hashes => _lost.Select(static one => one.Header.Hash);

    /// <summary>The newest one that members may still be locked on; null for none.</summary>
    internal CheckpointHeader? Newest =>
        _lost.Where(static one => one.Binds).Select(static one => one.Header).MaxBy(static one => one.Slot);

    /// <param name="header">The checkpoint.</param>
    /// <param name="binds">Whether a quorum has signed it, and its lock has not expired by itself.</param>
    /// <param name="l1Block">The L1 block that rules it out.</param>
    internal void Add(CheckpointHeader header, bool binds, ulong l1Block) =>
        _lost.Add((header, binds, l1Block));

    /// <summary>Takes back what the L1 blocks above one have ruled out.</summary>
    internal void Rewind(ulong l1Block) => _lost.RemoveAll(one => one.L1Block > l1Block);

    /// <summary>Forgets those up to the settled slot. A lock on top of them then skips a settled checkpoint.</summary>
    internal void ForgetThrough(ulong? slot) => _lost.RemoveAll(one => one.Header.Slot <= slot);
}
