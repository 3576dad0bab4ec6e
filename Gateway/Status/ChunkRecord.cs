using System.Collections.Immutable;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Gateway.Status;

/// <summary>What the gateway saw of a chunk.</summary>
internal sealed class ChunkRecord(ulong slot, uint index, ulong number, Address producer, DateTimeOffset openedAt)
{
    // As many as the public stream has frames of a local chunk. With one for each transaction, the remembered slots of a chain at 200 a second take 300 MiB.
    private const int FlashblocksWithoutProofs = 10;

    public ulong Slot => slot;

    public uint Index => index;

    public ulong Number => number;

    public Address Producer { get; set; } = producer;

    public DateTimeOffset OpenedAt => openedAt;

    public Hash256? Hash { get; set; }

    public Hash256? BlockHash { get; set; }

    public BlockHeader? Header { get; set; }

    public bool IsLast { get; set; }

    /// <summary>The producer's signature of the sealed chunk; the default for one that was read from L1.</summary>
    public Signature Signature { get; set; }

    public bool IsPruned { get; set; }

    public bool IsAbandoned { get; set; }

    public int Transactions { get; set; }

    /// <summary>Its transactions, for as long as the steps of any are remembered.</summary>
    public ImmutableArray<Hash256> Remembered { get; set; } = [];

    public ulong GasUsed { get; set; }

    public long Size { get; set; }

    public DateTimeOffset? SealedAt { get; set; }

    public DateTimeOffset? ExecutedAt { get; set; }

    public DateTimeOffset? CertifiedAt { get; set; }

    /// <summary>When the committed tip reached it; null while it is above that tip.</summary>
    public DateTimeOffset? CommittedAt { get; set; }

    public List<FlashblockDocument> Flashblocks { get; } = [];

    /// <summary>Who signed the chunk; null before there is a certificate. Stays when the certificate itself goes.</summary>
    public Bytes? Signers { get; set; }

    public int Attestations { get; set; }

    /// <summary>Signed messages, for proofs; null where they are not kept any more.</summary>
    public ChunkProofs? Proofs { get; private set; } = new();

    public bool IsLive => !IsPruned && !IsAbandoned;

    public bool IsSealed => BlockHash is not null;

    /// <summary>Lets go of the signed messages. Of the flashblocks a few stay, each with the transactions of those that were left out before it.</summary>
    public void ForgetProofs()
    {
        Proofs = null;
        int count = Flashblocks.Count;
        if (count <= FlashblocksWithoutProofs)
        {
            return;
        }

        for (int kept = 0, from = 0; kept < FlashblocksWithoutProofs; kept++)
        {
            int transactions = 0;
            for (int end = (kept + 1) * count / FlashblocksWithoutProofs; from < end; from++)
            {
                transactions += Flashblocks[from].Transactions;
            }

            Flashblocks[kept] = Flashblocks[from - 1] with { Transactions = transactions };
        }

        Flashblocks.RemoveRange(FlashblocksWithoutProofs, count - FlashblocksWithoutProofs);
        Flashblocks.TrimExcess();
    }
}
