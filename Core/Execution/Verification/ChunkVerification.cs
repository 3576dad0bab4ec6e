using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.Pool;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Execution.Verification;

/// <summary>The verification of one chunk, part by part: each flashblock goes on where the one before it ended. Not safe for several threads.</summary>
public sealed class ChunkVerification : IDisposable
{
    private readonly IStateLayer _parent;
    private readonly ChunkLimits _limits;
    private readonly SenderCache _senders;
    private readonly TimeProvider _time;
    private readonly int _maxThreads;
    private readonly List<StateChanges> _changes = [];
    private readonly ChunkVerifier _verifier;
    private readonly ChunkClaims _claims;
    private ChunkExecution _execution;
    private bool _isDisposed;

    internal ChunkVerification(IStateLayer parent, ChunkContext context, in ChunkLimits limits, SenderCache senders, TimeProvider time, int maxThreads, ChunkVerifier verifier)
    {
        _verifier = verifier;
        _parent = parent;
        _execution = new ChunkExecution(parent, context);
        _claims = new ChunkClaims(context, limits);
        _limits = limits;
        _senders = senders;
        _time = time;
        _maxThreads = maxThreads;
    }

    /// <summary>What was verified last; null before the first part.</summary>
    public VerifiedChunk? Verified { get; private set; }

    /// <summary>Whether a part was not valid, or not in time: then no other can be added.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Adds a flashblock, or the rest of the chunk.</summary>
    /// <param name="transactions">Those that it adds, in order. The first part of a chunk begins with all deposits.</param>
    /// <param name="header">The header that the producer claims for the block as if it ended here.</param>
    /// <param name="deadline">When to give up.</param>
    /// <param name="cancellationToken">Gives up between two transactions.</param>
    /// <returns>What came out.</returns>
    public VerificationResult Append(ImmutableArray<Transaction> transactions, BlockHeader header, DateTimeOffset deadline, CancellationToken cancellationToken)
    {
        if (IsBroken)
        {
            throw new InvalidOperationException("An earlier part was not valid.");
        }

        // Stays broken unless it gets to the end, by whatever way it leaves.
        IsBroken = true;
        return _claims.Check(transactions, header) ?? Finish(transactions, header, deadline, cancellationToken);
    }

    /// <summary>Adds a flashblock. Its header follows from what it says and from the transactions so far, and costs no more where there are many.</summary>
    /// <param name="transactions">Those that it adds.</param>
    /// <param name="fields">The block's fields that stay the same.</param>
    /// <param name="diff">What the flashblock says.</param>
    /// <param name="cancellationToken">Gives up between two transactions.</param>
    /// <returns>What came out.</returns>
    public VerificationResult Append(ImmutableArray<Transaction> transactions, FlashblockBase fields, FlashblockDiff diff, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(diff);
        if (IsBroken)
        {
            throw new InvalidOperationException("An earlier part was not valid.");
        }

        IsBroken = true;
        BlockHeader header = FlashblockAssembler.HeaderOf(fields, diff, _claims.RootWith(transactions));
        Hash256 hash = header.ComputeHash();
        return hash == diff.BlockHash
            ? _claims.CheckBesideRoot(transactions, header)
                ?? Finish(transactions, header, DateTimeOffset.MaxValue, cancellationToken)
            : new VerificationResult.StateMismatch(HeaderField.ParentHash, hash.ToString(), diff.BlockHash.ToString());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            _execution.Dispose();
            _claims.Dispose();
            _verifier.Closed();
        }
    }

    /// <summary>A wrong sender of this node's own making must not be blamed on the producer.</summary>
    private VerificationResult Finish(
        ImmutableArray<Transaction> transactions,
        BlockHeader header,
        DateTimeOffset deadline,
        CancellationToken cancellationToken)
    {
        VerificationResult result = TryFinish(transactions, header, deadline, cancellationToken);
        if (result is VerificationResult.Valid or VerificationResult.TimedOut
            || !_senders.Correct(transactions, cancellationToken))
        {
            return result;
        }

        // An execution cannot go back, so the earlier parts are executed again too.
        ChunkExecution spoiled = _execution;
        _execution = new ChunkExecution(_parent, spoiled.Context);
        spoiled.Dispose();
        if (Verified is { } earlier)
        {
            if (Execute(earlier.Transactions, deadline, cancellationToken) is { } failure)
            {
                return failure;
            }

            _ = _execution.Close(earlier.Header.TransactionsRoot);
        }

        return TryFinish(transactions, header, deadline, cancellationToken);
    }

    private VerificationResult TryFinish(
        ImmutableArray<Transaction> transactions,
        BlockHeader header,
        DateTimeOffset deadline,
        CancellationToken cancellationToken)
    {
        VerificationResult? failure = Execute(transactions, deadline, cancellationToken);
        if (failure is not null)
        {
            return failure;
        }

        // The transactions' root is compared already.
        ChunkPrefix prefix = _execution.Close(header.TransactionsRoot);
        if (CheckOutcome(prefix.Header, header) is { } mismatch)
        {
            return mismatch;
        }

        if (prefix.Hash != header.ComputeHash())
        {
            throw new InvalidOperationException("All fields are equal and the hashes are not: a field is missing in the comparison.");
        }

        _changes.Add(prefix.Changes);
        IsBroken = false;
        Verified = new VerifiedChunk(prefix.Header, prefix.Hash, [.. _execution.Transactions], [.. _execution.Receipts], prefix.State, prefix.Used, [.. _changes]);
        return new VerificationResult.Valid(Verified);
    }

    private static VerificationResult.StateMismatch? CheckOutcome(BlockHeader own, BlockHeader claimed) =>
        ChunkClaims.Compare(HeaderField.GasUsed, own.GasUsed, claimed.GasUsed)
        ?? ChunkClaims.Compare(HeaderField.ReceiptsRoot, own.ReceiptsRoot, claimed.ReceiptsRoot)
        ?? ChunkClaims.Compare(HeaderField.LogsBloom, own.LogsBloom, claimed.LogsBloom)
        ?? ChunkClaims.Compare(HeaderField.StateRoot, own.StateRoot, claimed.StateRoot);

    private VerificationResult? Execute(ImmutableArray<Transaction> transactions, DateTimeOffset deadline, CancellationToken cancellationToken)
    {
        Address?[] senders = new Address?[transactions.Length];
        _senders.Recover(transactions, senders, _maxThreads, cancellationToken);
        VerifiedChunk? before = Verified;
        _verifier.Prefetcher?.Offer(transactions, senders, _ => !_isDisposed && ReferenceEquals(Verified, before));
        for (int i = 0; i < transactions.Length; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            int place = _execution.Transactions.Count;
            if (_time.GetUtcNow() >= deadline)
            {
                return new VerificationResult.TimedOut(place);
            }

            if (senders[i] is not { } sender)
            {
                return new VerificationResult.FailedTransaction(place, transactions[i].Hash, "invalid sender");
            }

            if (_execution.Execute(transactions[i], in sender) is TransactionResult.Refused refused)
            {
                return new VerificationResult.FailedTransaction(place, transactions[i].Hash, refused.Refusal.Message);
            }

            ChunkLimits used = _execution.Used.Minus(_execution.UsedByDeposits);
            if (used.Gas > _limits.Gas)
            {
                return new VerificationResult.LimitsExceeded(ChunkLimitKind.Gas, used.Gas, _limits.Gas);
            }
        }

        return null;
    }
}
