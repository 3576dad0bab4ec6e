using System.Collections.Immutable;
using Cloud.Network.Links;

namespace Cloud.Network.Pulls;

/// <summary>A pull. Its kind says which of the other fields count.</summary>
internal sealed record PeerRequest(RequestKind Kind, ulong Slot = 0, uint Chunk = 0, uint From = 0)
{
    internal ImmutableArray<Hash256> Hashes { get; init; } = [];

    /// <summary>Whether every answer counts: peers are asked at once, and slow ones awaited. It is not sent.</summary>
    internal bool IsPoll { get; init; }

    /// <summary>Whether an answer can be large, so that peers are asked one after the other.</summary>
    internal bool IsBulky =>
        !IsPoll && Kind is RequestKind.Flashblocks or RequestKind.Bodies or RequestKind.Blob or RequestKind.Batch;

    /// <summary>Null if the frame is no request. Its first number is the ID for the answer.</summary>
    internal static PeerRequest? Read(PeerFrame frame) =>
        frame.Numbers is [_, <= byte.MaxValue and var kind, var slot, <= int.MaxValue, <= int.MaxValue]
        && frame.Items.All(static item => item.Length == Hash256.Length)
            ? new((RequestKind)kind, slot, (uint)frame.Numbers[3], (uint)frame.Numbers[4])
            {
                Hashes = [.. frame.Items.Select(static item => new Hash256(item))],
            }
            : null;

    internal PeerFrame ToFrame(ulong id) =>
        new(FrameKind.Request, [id, (ulong)Kind, Slot, Chunk, From], [.. Hashes.Select(static hash => hash.ToArray())]);
}
