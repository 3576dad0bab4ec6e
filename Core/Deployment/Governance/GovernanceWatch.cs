using Cloud.Execution.Processing;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Storage;

namespace Cloud.Deployment.Governance;

/// <summary>Keeps what was last read of a rollup's governance, and the L2's rules by it. Thread-safe.</summary>
public sealed class GovernanceWatch
{
    /// <summary>L1 blocks between two readings of a process that runs for long.</summary>
    public const int PollInL1Blocks = 10;

    private readonly GovernanceReader _reader;
    private readonly ChainConfig _genesis;
    private readonly string? _file;
    private readonly Lock _gate = new();
    private volatile ForkSchedule _schedule;
    private volatile GovernanceState? _state;

    // An endpoint that is still syncing shows an older state, in which a fork may be missing.
    private ulong _readAt;
    private ForkFile _stored;

    /// <summary>Makes a watch. Until it has read L1, its schedule allows no new block.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="genesis">The rules of the genesis file.</param>
    /// <param name="file">Keeps the forks, so that stored blocks have their rules without L1; null for none.</param>
    /// <exception cref="StorageException">The file cannot be read.</exception>
    public GovernanceWatch(IL1Client client, Address rollup, ChainConfig genesis, string? file = null)
    {
        (_reader, _genesis, _file) = (new GovernanceReader(client, rollup), genesis, file);
        _stored = file is null ? ForkFile.None : ForkFile.Read(file);
        _schedule = new ForkSchedule(genesis, _stored.Forks, fixedUntil: 0);
        _readAt = _stored.ReadAt;
    }

    /// <summary>Whether the file also keeps until when the schedule is fixed, for <see cref="Recall"/>.</summary>
    public bool KeepsFixedUntil { get; init; }

    /// <summary>The L2's rules.</summary>
    public ForkSchedule Schedule => _schedule;

    /// <summary>The last reading; null before the first, and where <see cref="IsImmutable"/>.</summary>
    public GovernanceState? State => _state;

    /// <summary>Whether the contract was found to have no governance, so that it never changes.</summary>
    public bool IsImmutable => _schedule.FixedUntil == ulong.MaxValue;

    /// <summary>Whether L1 or the file has given the forks. Stored blocks cannot be executed without them.</summary>
    /// <remarks>Release 19255904 stored an empty list without the time of its reading.</remarks>
    internal bool KnowsForks => _readAt != 0 || _stored.FixedUntil != 0 || IsImmutable;

    /// <summary>Takes the stored schedule for as long as it was fixed. For a start without L1.</summary>
    public void Recall()
    {
        lock (_gate)
        {
            _schedule = new ForkSchedule(_genesis, _stored.Forks, _stored.FixedUntil);
        }
    }

    /// <summary>Reads L1 again.</summary>
    /// <returns>Why the last reading stays; null on success.</returns>
    /// <exception cref="StorageException">The file cannot be written.</exception>
    public async Task<L1Failure?> RefreshAsync(CancellationToken cancellationToken = default)
    {
        GovernanceState? state;
        try
        {
            state = await _reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return exception.Failure;
        }

        lock (_gate)
        {
            if (state is null)
            {
                _schedule = new ForkSchedule(_genesis, [], ulong.MaxValue);
            }
            else if (state.Time >= _readAt)
            {
                // First the file: no block may reach the journal under rules that a restart would not find.
                ForkFile next = _stored.ReadAt != 0 && state.Forks.SequenceEqual(_stored.Forks)
                    ? _stored
                    : new(state.Time, state.Forks);
                next = next with { FixedUntil = KeepsFixedUntil ? state.ForksFixedUntil : 0, HasChecksum = true };
                if (_file is not null && next != _stored)
                {
                    next.Write(_file);
                    _stored = next;
                }

                (_state, _readAt) = (state, state.Time);
                _schedule = new ForkSchedule(_genesis, state.Forks, state.ForksFixedUntil);
            }
        }

        return null;
    }

    /// <summary>Like <see cref="ForkSchedule.FindObstacle"/>, but reads L1 where the schedule ends too early.</summary>
    public async Task<string?> FindObstacleAsync(ulong timestamp, CancellationToken cancellationToken = default) =>
        Schedule.FindObstacle(timestamp) is null ? null
        : timestamp >= Schedule.FixedUntil && await RefreshAsync(cancellationToken).ConfigureAwait(false) is { } failure
            ? $"The L2's fork schedule cannot be read: {failure.Message}"
            : Schedule.FindObstacle(timestamp);
}
