using Cloud.Deployment.Governance;
using Cloud.Duties.Alarms;
using Cloud.Duties.Memory;
using Cloud.Execution.Ordering;
using Cloud.Execution.Pool;
using Cloud.Replica.Blocks;
using Cloud.Replica.Options;
using Cloud.Replica.Sync;
using Cloud.Replica.Work;
using Cloud.Storage.Journals;

namespace Cloud.Replica.Node;

/// <summary>What a node runs on. A simulation puts its own in the place of each.</summary>
public sealed record ReplicaServices
{
    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Where the node raises alarms; null for a registry that nobody reads.</summary>
    public AlarmRegistry? Alarms { get; init; }

    /// <summary>Has the forks that L1 schedules; null where the genesis file has all.</summary>
    public GovernanceWatch? Governance { get; init; }

    /// <summary>The external builder that orders own chunks; null for the mempool alone.</summary>
    public ExternalBuilder? Builder { get; init; }

    /// <summary>Where work runs; null for the thread pool.</summary>
    public IWorkRunner? Work { get; init; }

    /// <summary>Where what is missing is pulled from; may also be given later, see <see cref="ReplicaNode.Connect"/>.</summary>
    public IFeedSource? Source { get; init; }

    /// <summary>Blocks and state; null for a folder in <see cref="ReplicaOptions.DataFolder"/>. The node disposes of it only where it has opened it.</summary>
    public IChainStorage? Storage { get; init; }

    /// <summary>The journal; null for a folder in <see cref="ReplicaOptions.DataFolder"/>. The node disposes of it only where it has opened it.</summary>
    public IJournal? Journal { get; init; }

    /// <summary>Known senders, which nodes of one process may share.</summary>
    public SenderCache? Senders { get; init; }

    /// <summary>The budget that the node takes a share of; null for one that it has to itself.</summary>
    internal MemoryBudget? Memory { get; init; }
}
