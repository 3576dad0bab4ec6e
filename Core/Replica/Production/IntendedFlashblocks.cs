using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Replica.Production;

/// <summary>The flashblocks that this process was about to sign, and has not published. Called in turns.</summary>
/// <remarks>After a crash such a flashblock may be signed, so nothing else must be signed in its place.</remarks>
internal sealed class IntendedFlashblocks(SigningContext context)
{
    private readonly Dictionary<(ulong Slot, uint Chunk), FlashblockPayload> _intended = [];

    internal void Add(FlashblockPayload payload)
    {
        _intended[(payload.Slot, payload.Chunk)] = payload;
        foreach ((ulong Slot, uint Chunk) old in _intended.Keys.Where(key => key.Slot + 2 < payload.Slot).ToArray())
        {
            _intended.Remove(old);
        }
    }

    /// <summary>The chunk's newest flashblock is published, so nothing is left to be signed again.</summary>
    internal void Remove(ulong slot, uint chunk) => _intended.Remove((slot, chunk));

    internal bool Contains(FlashblockPayload payload) =>
        _intended.GetValueOrDefault((payload.Slot, payload.Chunk))?.Hash == payload.Hash;

    /// <summary>A producer's flashblock in a chunk, without a signature; null for none.</summary>
    internal Flashblock? Find(ulong slot, uint chunk, Address producer) =>
        _intended.GetValueOrDefault((slot, chunk)) is { } payload && payload.Producer == producer
            ? new Flashblock(context, payload, default)
            : null;

    /// <summary>A flashblock of an earlier slot that begins a chunk on a block; null for none.</summary>
    internal FlashblockPayload? FindBefore(ulong slot, Hash256 parent) =>
        _intended.Values.FirstOrDefault(own => own.Slot < slot && own.Base?.ParentHash == parent);
}
