using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Verification;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Replica.Head;

/// <summary>A flashblock to execute on top of those before it.</summary>
internal sealed record FlashblockRun(PendingSession Session, ChunkVerification Verification, Flashblock Flashblock)
{
    /// <summary>Executes it. Runs beside the turns.</summary>
    internal VerificationResult Execute()
    {
        FlashblockDiff diff = Flashblock.Payload.Diff;
        ImmutableArray<Transaction>.Builder added = ImmutableArray.CreateBuilder<Transaction>(diff.Transactions.Length);
        foreach (Bytes raw in diff.Transactions)
        {
            if (Transaction.Decode(raw.Span, PendingChunks.BodyRules) is not TransactionDecoding.Decoded decoded)
            {
                return new VerificationResult.FailedTransaction(added.Count, default, "undecodable");
            }

            added.Add(decoded.Transaction);
        }

        return Verification.Append(added.MoveToImmutable(), Session.Base, diff, Session.Dropped);
    }
}
