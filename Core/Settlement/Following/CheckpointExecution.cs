using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.L1.Blobs;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Following;

/// <summary>Judges the checkpoint after a follower's tip, once.</summary>
/// <remarks>
/// Each block's header, deposits and transactions are held against L1's data. Only a block that was not verified
/// before is executed.
/// </remarks>
internal sealed class CheckpointExecution(
    FollowerState state, IBlockRules rules, ChunkVerifier verifier, FollowerOptions options, TimeProvider time)
{
    private readonly FollowedCheckpoint _tip = state.Chain[^1];
    private BlockHeader _parent = state.Chain[^1].LastBlock;
    private Hash256 _parentHash = state.Chain[^1].BlockHash;
    private StateLayer? _layer = state.Chain[^1].State;
    private ChunkLimits _used;

    /// <param name="posted">The checkpoint.</param>
    /// <param name="read">Its data.</param>
    /// <param name="contract">The contract after the checkpoint was posted.</param>
    /// <param name="executed">Gets each chunk that was executed.</param>
    /// <param name="token">Ends it between two transactions.</param>
    public FollowerEvent Run(
        PostedCheckpoint posted,
        CheckpointReading.Readable read,
        RollupState contract,
        Action<VerifiedChunk> executed,
        CancellationToken token)
    {
        CheckpointData data = read.Data;
        if (FindMisfit(posted, data, contract) is { } misfit)
        {
            return misfit;
        }

        int verified = state.CountVerified(data);
        try
        {
            foreach ((int index, ChunkData chunk) in data.Chunks.Index())
            {
                if (Add(posted, chunk, data.BlockHashAt(index), index < verified, contract, executed, token) is { } end)
                {
                    return end;
                }
            }
        }
        catch (Exception moved) when (moved is ForkDiscardedException or StateUnavailableException)
        {
            // The replica has stored these blocks meanwhile, or their rivals.
            return state.LacksParentOf(posted.Number);
        }

        byte[] passer = Withdrawal.MessagePasser.ToArray();
        _layer ??= state.FindState(_parent.Number, _parentHash);
        return new FollowerEvent.Followed(new FollowedCheckpoint(posted, data.Header, _parent, _parentHash, _layer)
        {
            Attestations = read.Attestations,
            MendedIn = read.MendedIn,
            MayHaveWithdrawals = data.Chunks.Any(chunk => chunk.Header.Block.LogsBloom.MayContain(passer)),
        });
    }

    private FollowerEvent.Diverged? FindMisfit(PostedCheckpoint posted, CheckpointData data, RollupState contract)
    {
        CheckpointHeader header = data.Header;
        if (header.Parent != _tip.Posted.Record.PayloadHash || header.FirstBlock != _parent.Number + 1)
        {
            string misplaced = $"it must build on block {_parent.Number}, and begins with block {header.FirstBlock}";
            return new(posted.Number, 0, misplaced);
        }

        // Inside a batch the contract applies forced inclusion to a count that it cannot compare with the header.
        ulong told = posted.Record.DepositCount;
        if (contract.Inbox.CountAt(header.InHash) is { } consumed && consumed != told)
        {
            return new(posted.Number, 0, $"it consumes {consumed} messages, and L1 was told {told}");
        }

        int most = options.MaxChunks;
        return data.Chunks.Length > most
            ? new(posted.Number, most, $"it has {data.Chunks.Length} chunks, and a slot may have {most}")
            : null;
    }

    /// <returns>Null if the chunk is good, and now the parent of the next.</returns>
    private FollowerEvent? Add(
        PostedCheckpoint posted,
        ChunkData chunk,
        Hash256 hash,
        bool isVerified,
        RollupState contract,
        Action<VerifiedChunk> executed,
        CancellationToken token)
    {
        BlockHeader block = chunk.Header.Block;
        if (state.FindConflict(block.Number, hash) is var (cause, conflict))
        {
            return Diverged(cause, conflict);
        }

        // Only the newest stored block, and those in memory, have the trie that a fork needs.
        _layer = isVerified ? null : _layer ?? state.FindState(_parent.Number, _parentHash);
        if (!isVerified && _layer?.Trie is null)
        {
            return state.LacksParentOf(posted.Number);
        }

        (VerificationResult? result, string? refusal) = Verify(chunk, contract, token);
        if (result is VerificationResult.Valid { Chunk: var valid })
        {
            ChunkLimits used = valid.Used;
            _used = new(_used.Gas + used.Gas, _used.Transactions + used.Transactions, _used.Data + used.Data);
            _layer = ((WorldStateLayer)valid.State).Layer;
            executed(valid);
        }
        else if ((refusal ?? result?.ToString()) is { } reason)
        {
            return _layer is not null && _layer.StateRoot != _parent.StateRoot
                ? Diverged(HaltCause.LocalFault, $"the state on disk is not that of block {_parent.Number}")
                : contract.Inbox.Count < posted.Record.DepositCount
                ? Diverged(HaltCause.LocalFault, "L1's endpoint has left out messages that the checkpoint consumes")
                : result is VerificationResult.TimedOut
                ? new FollowerEvent.Waiting($"Executing checkpoint {posted.Number} timed out; retrying.")
                {
                    Cause = HaltCause.Obstructed,
                }
                : Diverged(HaltCause.Refuted, reason);
        }

        (_parent, _parentHash) = (block, hash);
        state.Hashes.Add(block.Number, hash);
        return null;

        FollowerEvent Diverged(HaltCause why, string what) =>
            new FollowerEvent.Diverged(posted.Number, (int)chunk.Header.Index, what) { Cause = why };
    }

    /// <summary>Executes the chunk if there is a state for it. Without one, two nulls say that it fits.</summary>
    private (VerificationResult? Result, string? Refusal) Verify(
        ChunkData chunk, RollupState contract, CancellationToken token)
    {
        ChunkHeader header = chunk.Header;
        DepositOutcome deposits =
            DepositRule.Expect(contract.Inbox, _tip.InHash, header.Index, header.InHash, options.Deposits);
        if (deposits is not DepositOutcome.Expected expected)
        {
            return (null, deposits.ToString());
        }

        ImmutableArray<Transaction>.Builder transactions =
            ImmutableArray.CreateBuilder<Transaction>(chunk.Transactions.Length);
        foreach (Bytes raw in chunk.Transactions)
        {
            if (Transaction.Decode(raw.Span, options.Transactions) is not TransactionDecoding.Decoded decoded)
            {
                return (null, $"transaction {transactions.Count} is none");
            }

            transactions.Add(decoded.Transaction);
        }

        BlockHeader block = header.Block;
        ChunkContext context = rules.ContextOf(
            _parent, in _parentHash, header.Slot, header.Index, block.FeeRecipient, state.Hashes, block.ExtraData);
        context = context with { Deposits = expected.Transactions };
        ChunkLimits limits = rules.In(header.Slot).LimitsAfter(in _used);
        if (_layer is null)
        {
            using ChunkClaims claims = new(context, limits);
            return (claims.Check(transactions.DrainToImmutable(), block), null);
        }

        using ChunkVerification session = verifier.Open(new WorldStateLayer(_layer, block.Number), context, limits);
        DateTimeOffset deadline = time.GetUtcNow() + options.ChunkTimeout;
        return (session.Append(transactions.DrainToImmutable(), block, deadline, token), null);
    }
}
