using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Protocol.Primitives;

namespace Cloud.Consensus.Feed;

/// <summary>A transaction as silos tell each other of it: its envelope, or, where it holds on one block or state only, a zero, that hash, and the envelope. No envelope starts with a zero.</summary>
internal static class AnchoredTransaction
{
    private const byte Mark = 0;

    internal static byte[] Encode(Bytes raw, Hash256? anchor)
    {
        if (anchor is not { } named)
        {
            return raw.ToArray();
        }

        byte[] message = new byte[1 + Hash256.Length + raw.Length];
        message[0] = Mark;
        Hash256.AsSpan(in named).CopyTo(message.AsSpan(1));
        raw.Span.CopyTo(message.AsSpan(1 + Hash256.Length));
        return message;
    }

    internal static (ReadOnlyMemory<byte> Raw, Hash256? Anchor) Decode(byte[] message) =>
        message.Length > 1 + Hash256.Length && message[0] == Mark
            ? (message.AsMemory(1 + Hash256.Length), new Hash256(message.AsSpan(1, Hash256.Length)))
            : (message, null);

    /// <summary>They are in the pool, in this order, when this returns. Nobody waits until each is durable here too: whoever accepted them has them on disk.</summary>
    internal static void Submit(LocalReplica replica, DutyRunner duties, ImmutableArray<byte[]> messages)
    {
        foreach (byte[] message in messages)
        {
            (ReadOnlyMemory<byte> raw, Hash256? anchor) = Decode(message);
            replica.Node.TransactionArrivedAsync(raw, anchor).Forget(duties);
        }
    }
}
