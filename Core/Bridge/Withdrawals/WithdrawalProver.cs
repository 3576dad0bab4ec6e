using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Tries;
using Cloud.L1.JsonRpc;

namespace Cloud.Bridge.Withdrawals;

/// <summary>Proves a withdrawal against an output on L1, with what an L2 node still has.</summary>
/// <remarks>
/// The message passer's storage only grows, so every later output has the withdrawal too, and any state with the same
/// storage root serves for an output. Where the node has no such state, the storage is rebuilt from the message
/// passer's logs, which pruning keeps.
/// </remarks>
/// <param name="portal">The portal on L1.</param>
/// <param name="l2">The L2.</param>
internal sealed class WithdrawalProver(PortalReader portal, IL2Reader l2)
{
    private const ulong BlocksPerQuery = 10_000;

    /// <summary>Makes the portal's calldata.</summary>
    /// <param name="withdrawal">The withdrawal.</param>
    /// <param name="first">Index of an output that has it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    internal async Task<Bytes> ProveAsync(
        Withdrawal withdrawal, ulong first, CancellationToken cancellationToken)
    {
        ulong count = await portal.CountOutputsAsync(cancellationToken).ConfigureAwait(false);
        Output? oldest = null;
        L1Failure? failure = null;
        foreach (ulong index in count > first + 1 ? [first, count - 1] : (ulong[])[first])
        {
            Output output;
            try
            {
                output = await ReadOutputAsync(index, cancellationToken).ConfigureAwait(false);
            }
            catch (L1Exception exception)
            {
                failure = exception.Failure;
                continue;
            }

            oldest ??= output;
            await foreach ((Hash256 root, ImmutableArray<Bytes> nodes) in l2
                .ProveAsync(PassedMessages.SlotOf(withdrawal.Hash), output.Block, cancellationToken)
                .ConfigureAwait(false))
            {
                if (IsProof(withdrawal, root, nodes) && output.With(root) is { } found)
                {
                    return PortalCalls.Prove(withdrawal, found, nodes);
                }
            }
        }

        return oldest is null
            ? throw new L1Exception(failure!)
            : await ProveFromLogsAsync(withdrawal, oldest, cancellationToken).ConfigureAwait(false);
    }

    private static bool IsProof(Withdrawal withdrawal, Hash256 root, ImmutableArray<Bytes> nodes)
    {
        Hash256 key = PassedMessages.KeyOf(withdrawal.Hash);
        return TrieProof.TryFollow(in root, Hash256.AsSpan(in key), nodes.AsSpan(), out byte[] value) && value is [1];
    }

    private async Task<Output> ReadOutputAsync(ulong index, CancellationToken cancellationToken)
    {
        (Hash256 Root, ulong Block)? kept =
            await portal.FindOutputAsync(index, cancellationToken).ConfigureAwait(false);
        if (kept is not { } known)
        {
            throw Missing("eth_call", $"there is no output {index} on L1");
        }

        return await l2.GetHeaderAsync(known.Block, cancellationToken).ConfigureAwait(false) is var (stateRoot, hash)
            ? new Output(index, known.Block, known.Root, stateRoot, hash)
            : throw Missing("eth_getBlockByNumber", $"block {known.Block} is missing");
    }

    private async Task<Bytes> ProveFromLogsAsync(
        Withdrawal withdrawal, Output output, CancellationToken cancellationToken)
    {
        List<Hash256> hashes = [];
        for (ulong from = 0; from <= output.Block; from += BlocksPerQuery)
        {
            ulong last = Math.Min(output.Block, from + BlocksPerQuery - 1);
            if (await l2.GetWithdrawalsAsync(from, last, cancellationToken).ConfigureAwait(false) is not { } passed)
            {
                throw new L1Exception(new L1Failure.Unavailable(
                    $"The L2 node has pruned the state and the logs of block {output.Block}. Try again when the "
                    + "next output is on L1, or ask a node that keeps all blocks."));
            }

            hashes.AddRange(passed.Select(static one => one.Hash));
        }

        PassedMessages messages = new(hashes);
        return output.With(messages.Root) is not { } found
            ? throw Missing(
                "eth_getLogs", $"the withdrawals up to block {output.Block} are not those that L1 has proven")
            : messages.Prove(withdrawal.Hash) is { } proof
                ? PortalCalls.Prove(withdrawal, found, proof)
                : throw Missing(
                    "eth_getLogs", $"withdrawal {withdrawal.Hash} is not among those up to block {output.Block}");
    }

    private L1Exception Missing(string method, string what) =>
        new(new L1Failure.BadReply(l2.Endpoint, method, what));

    /// <summary>An output on L1, with what the L2 says of its block.</summary>
    private sealed record Output(ulong Index, ulong Block, Hash256 Root, Hash256 StateRoot, Hash256 BlockHash)
    {
        /// <summary>The whole output; null where it has another storage root.</summary>
        public WithdrawalOutput? With(Hash256 storageRoot)
        {
            WithdrawalOutput output = new(Index, Block, StateRoot, storageRoot, BlockHash);
            return output.Root == Root ? output : null;
        }
    }
}
