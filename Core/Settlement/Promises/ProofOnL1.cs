using Cloud.Deployment.Governance;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Promises;

/// <summary>Asks the contract that a proof names for what the proof cannot show by itself.</summary>
internal static class ProofOnL1
{
    /// <summary>Blocks for each request of logs. A checkpoint is usually proven within this many.</summary>
    private const ulong Page = 1000;

    /// <summary>Adds the epoch's committee, and how far the proof's checkpoint has come.</summary>
    /// <exception cref="IOException">L1 does not answer, or has no rollup at that address.</exception>
    internal static async Task<ProofTrust> ReadAsync(
        IL1Client client, TransactionProof proof, ProofTrust given, CancellationToken token)
    {
        Address rollup = proof.Context.Rollup;
        PinnedViews views = new(client, rollup, BlockTag.Latest, token);
        IRollupContract contract = ContractVersions.Of(await views.ReadAsync(RollupAbi.Version).ConfigureAwait(false));
        ulong slots = await views.ReadAsync(RollupAbi.EpochSlots).ConfigureAwait(false);
        views.Expect(slots is > 0 and <= int.MaxValue);
        Hash256 drawn = await views.ReadAsync(RollupAbi.Committees(proof.Committee?.Epoch ?? 0)).ConfigureAwait(false);
        return given with
        {
            // A given committee that differs from the proof's stays, and so fails it.
            CommitteeCommitment = given.CommitteeCommitment is { } named && named != proof.Committee?.Commitment()
                ? named
                : drawn,
            SlotsPerEpoch = (int)slots,
            StatusesOnL1 = proof.Rungs.OfType<ProofRung.Checkpointed>().FirstOrDefault() is { L1: var anchor }
                ? await CountStatusesAsync(client, rollup, contract, anchor, token).ConfigureAwait(false)
                : 0,
        };
    }

    /// <summary>Follows the checkpoint's number up to its proof, since a removed checkpoint frees its number.</summary>
    private static async Task<int> CountStatusesAsync(
        IL1Client client, Address rollup, IRollupContract contract, L1Anchor anchor, CancellationToken token)
    {
        ulong head = (await client.GetHeadAsync(token).ConfigureAwait(false)).Number;
        ProofReader proofs = new(client, rollup);
        (ulong number, bool isPosted) = (anchor.Checkpoint, false);
        for (ulong from = anchor.BlockNumber; from <= head; from += Page)
        {
            LogFilter range = new(rollup, from, Math.Min(head, from + Page - 1));
            foreach (L1Log log in
                await Revocations.GetLogsAsync(client, range, token).ConfigureAwait(false))
            {
                switch (RollupEvent.Read(log))
                {
                    case RollupEvent.CheckpointProposed posted when posted.Number == number:
                        isPosted = posted.Record.PayloadHash == anchor.PayloadHash;
                        break;
                    case RollupEvent.CheckpointInvalidated removed when removed.Number <= number:
                    case RollupEvent.ChainPruned pruned when pruned.ProvenNumber < number:
                        isPosted = false;
                        break;
                    case RollupEvent.EpochProven proven when proven.To >= number:
                        return !isPosted ? 0 : await IsFinalAsync(log.BlockNumber).ConfigureAwait(false) ? 3 : 2;
                    default:
                        break;
                }
            }
        }

        return isPosted ? 1 : 0;

        async Task<bool> IsFinalAsync(ulong provenIn) =>
            await client.GetBlockAsync(BlockTag.Finalized, token).ConfigureAwait(false) is { } final
            && final.Number >= provenIn
            && (!contract.HasVetoes
                || (await proofs.FindBeyondVetoAsync(number, 0, final.Timestamp, token).ConfigureAwait(false) is { }
                    && !await proofs.WasLiftedAfterAsync(final.Timestamp, token).ConfigureAwait(false)));
    }
}
