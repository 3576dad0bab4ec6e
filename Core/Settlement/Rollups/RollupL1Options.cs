using Cloud.Duties.Alarms;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Rollups;

/// <summary>What <see cref="RollupL1"/> has to know of the rollup.</summary>
public sealed record RollupL1Options
{
    /// <summary>Where the contract is and from which block on it is read.</summary>
    public required WatcherOptions Watcher { get; init; }

    /// <summary>Where the watcher stores what it reads; null for a temporary folder.</summary>
    public string? Folder { get; init; }

    /// <summary>Whether what the folder has of L1 counts as the last look at it, since L1 does not answer.</summary>
    public bool StartsWithoutL1 { get; init; }

    /// <summary>The L2's chain id and the contract: what signatures are bound to.</summary>
    public required SigningContext Context { get; init; }

    /// <summary>The contract's time.</summary>
    public required RollupClock Clock { get; init; }

    /// <summary>Whether this process is the one that publishes, where several share the publisher's queue. Asked before each look.</summary>
    public Func<bool> IsPublisher { get; init; } = static () => true;

    /// <summary>Whether other processes write the publisher's queue too. It is then read at each L1 block.</summary>
    public bool SharesQueue { get; init; }

    /// <summary>Whether blobs are proven while their slot is built: see <see cref="Publishing.EarlyProofs"/>.</summary>
    public bool ProvesEarly { get; init; }

    /// <summary>Refuses to pack what would skip a called checkpoint; null where a call reserves no place.</summary>
    public CallRule? Calls { get; init; }

    /// <summary>See <see cref="IRollupContract.HasVetoes"/>.</summary>
    public bool HasVetoes { get; init; }

    /// <summary>Finds the lock of a slot, which can name its blobs; null where no locks are known.</summary>
    public Func<ulong, Task<LockCertificate?>>? FindLock { get; init; }

    /// <summary>Told of a checkpoint that cannot be read for too long; null for nobody.</summary>
    public AlarmRegistry? Alarms { get; init; }

    /// <summary>How often L1 is looked at.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromSeconds(1);
}
