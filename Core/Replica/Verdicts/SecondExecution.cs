using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.Protocol.Attesting;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Verdicts;

/// <summary>Executes a chunk that this process builds once more, part by part, on a fork of its own.</summary>
/// <remarks>Called in turns only; the execution itself runs in the lane.</remarks>
/// <param name="open">Begins the execution, on a state that asks it for <see cref="Built"/>.</param>
/// <param name="lane">Runs the parts.</param>
/// <param name="progressed">Called in a turn after each part, with whether it gave the builder's block hash.</param>
internal sealed class SecondExecution(
    Func<SecondExecution, ChunkVerification> open, WorkLane lane, Action<bool, DateTimeOffset> progressed)
{
    private readonly Queue<Part> _waiting = [];
    private readonly HashSet<Hash256> _agreed = [];

    // Released at the end, since it holds the parent's state.
    private Func<SecondExecution, ChunkVerification>? _open = open;
    private Part? _running;
    private ChunkVerification? _verification;
    private ChunkCheck? _failure;
    private bool _isEnded;

    /// <summary>What the builder has made of the part that is running. Read in the lane.</summary>
    internal (StateChanges, IStateLayer)? Built => _running!.Built;

    /// <summary>Whether a part has not given the builder's result.</summary>
    internal bool HasFailed => _failure is not null;

    /// <summary>Adds a part. <see cref="Run"/> starts it.</summary>
    /// <param name="added">The transactions after those of the parts before.</param>
    /// <param name="header">What the builder got for the block as if it ended here.</param>
    /// <param name="built">The builder's changes of this part, and its state after them; null if unknown.</param>
    internal void Add(ImmutableArray<Transaction> added, BlockHeader header, (StateChanges, IStateLayer)? built = null)
    {
        if (_failure is null && !_isEnded)
        {
            _waiting.Enqueue(new Part(added, header, built));
        }
    }

    /// <summary>No part follows. The fork is released once the waiting parts are executed.</summary>
    internal void End()
    {
        _isEnded = true;
        if (_running is null && _waiting.Count == 0)
        {
            _verification?.Dispose();
            (_verification, _open) = (null, null);
        }
    }

    /// <summary>Starts the next part, unless one is running.</summary>
    internal void Run()
    {
        if (_running is not null || !_waiting.TryDequeue(out Part? part))
        {
            return;
        }

        _running = part;
        lane.Enqueue(
            () => (_verification ??= _open!(this))
                .Append(part.Added, part.Header, DateTimeOffset.MaxValue, CancellationToken.None),
            OnExecuted);
    }

    /// <summary>The verdict on the chunk up to the end of a part; null while it is open.</summary>
    internal ChunkCheck? Check(in Hash256 blockHash) =>
        _agreed.Contains(blockHash) ? new ChunkCheck(ChunkVerdict.Valid, blockHash)
        : _failure is { } failure ? failure with { BlockHash = blockHash }
        : _running is not null || _waiting.Count > 0 ? null
        : new ChunkCheck(ChunkVerdict.InternalError, blockHash, "no part of the second execution ends with this block");

    private void OnExecuted(object result, DateTimeOffset now)
    {
        _running = null;
        if (result is VerificationResult.Valid valid)
        {
            _agreed.Add(valid.Chunk.Hash);
        }
        else
        {
            // No evidence: the proposer is this process, which has a defect and has not lied.
            _failure = result is VerificationResult other
                ? new ChunkCheck(ChunkCheck.VerdictOf(other), default, other.ToString())
                : new ChunkCheck(ChunkVerdict.InternalError, default, ((Exception)result).Message);
            _waiting.Clear();
        }

        if (_isEnded || _failure is not null)
        {
            End();
        }

        Run();
        progressed(_failure is null, now);
    }

    private sealed record Part(
        ImmutableArray<Transaction> Added, BlockHeader Header, (StateChanges, IStateLayer)? Built);
}
