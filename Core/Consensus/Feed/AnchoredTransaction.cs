using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Feed;

/// <summary>
/// A transaction as silos tell each other of it: its envelope, or, where it holds on one block or state only, a zero,
/// that hash, and the envelope. No envelope starts with a zero.
/// </summary>
/// <remarks>Conditions come before all of that, after the byte 0x80. No envelope starts with it either.</remarks>
internal static class AnchoredTransaction
{
    private const byte Mark = 0;
    private const byte ConditionsMark = 0x80;

    internal static byte[] Encode(Bytes raw, InclusionTerms terms) => terms.Conditions is { } conditions
        ? [ConditionsMark, .. conditions.Encoded, .. Encode(raw, terms.Anchor)]
        : Encode(raw, terms.Anchor);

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

    internal static bool HasConditions(byte[] message) => message is [ConditionsMark, ..];

    /// <summary>Conditions that cannot be read stay in front of the envelope, so the mempool refuses it.</summary>
    internal static (ReadOnlyMemory<byte> Raw, InclusionTerms Terms) Decode(byte[] message)
    {
        Conditions? conditions = null;
        ReadOnlyMemory<byte> rest = message;
        if (message is [ConditionsMark, ..] && new RlpReader(message.AsSpan(1)).TryReadItem(out ReadOnlySpan<byte> item)
            && (conditions = Conditions.Decode(item)) is not null)
        {
            rest = rest[(1 + item.Length)..];
        }

        return rest.Length > 1 + Hash256.Length && rest.Span[0] == Mark
            ? (rest[(1 + Hash256.Length)..], new(new Hash256(rest.Span.Slice(1, Hash256.Length)), conditions))
            : (rest, new InclusionTerms(null, conditions));
    }

    /// <summary>Whether a message says more than the flashblocks do: it has terms, or waits in the pool.</summary>
    internal static bool IsNeeded(ILocal<IReplicaReader> replica, byte[] message) =>
        message is [Mark or ConditionsMark, ..]
        || replica.Node.Pool.Status(Keccak256.Hash(message)) is PoolStatus.Queued or PoolStatus.Pending;

    /// <summary>
    /// They are in the pool, in this order, when this returns. Nobody waits until each is durable here too: whoever
    /// accepted them has them on disk.
    /// </summary>
    internal static void Submit(ILocal<IImportingReplica> replica, DutyRunner duties, ImmutableArray<byte[]> messages)
    {
        foreach (byte[] message in messages)
        {
            (ReadOnlyMemory<byte> raw, InclusionTerms terms) = Decode(message);
            replica.Node.TransactionArrivedAsync(raw, terms).Forget(duties);
        }
    }
}
