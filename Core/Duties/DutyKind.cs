using System.Collections.Immutable;

namespace Cloud.Duties;

/// <summary>A kind of background work.</summary>
/// <param name="Name">The name in logs and spans, and the <c>task</c> label of metrics: never rename it.</param>
/// <param name="IsCritical">
/// Whether a failure can cost a slot or a vote, and so raises an alarm. Other work is repeated or made up for, so a
/// peer that cannot be reached is no failure of it.
/// </param>
/// <param name="IsTraced">Whether each run is a span.</param>
internal sealed record DutyKind(string Name, bool IsCritical = false, bool IsTraced = false)
{
    public static readonly DutyKind Propose = new("propose", IsCritical: true);
    public static readonly DutyKind Build = new("build", IsCritical: true, IsTraced: true);
    public static readonly DutyKind Sign = new("sign", IsCritical: true, IsTraced: true);
    public static readonly DutyKind Store = new("store", IsCritical: true);
    public static readonly DutyKind Broadcast = new("broadcast", IsCritical: true);
    public static readonly DutyKind Attest = new("attest", IsCritical: true, IsTraced: true);
    public static readonly DutyKind Publish = new("publish", IsCritical: true, IsTraced: true);

    /// <summary>Writes a flashblock to the shared store. It is a step of <see cref="Sign"/>, and only a span.</summary>
    public static readonly DutyKind Append = new("append", IsTraced: true);

    /// <summary>Hands a peer's message or certificate to the replica.</summary>
    public static readonly DutyKind Import = new("import");

    /// <summary>Announces a chunk, a certificate or a tip.</summary>
    public static readonly DutyKind Notify = new("notify");

    /// <summary>Stores the proposals and certificates of a position.</summary>
    public static readonly DutyKind Tally = new("tally");

    /// <summary>Activates a validator or the publisher.</summary>
    public static readonly DutyKind Activate = new("activate");

    /// <summary>A request whose caller asks again if it gets no answer.</summary>
    public static readonly DutyKind Request = new("request");

    public static readonly DutyKind Startup = new("startup");
    public static readonly DutyKind Heartbeat = new("heartbeat");
    public static readonly DutyKind Probe = new("probe");
    public static readonly DutyKind Rebalance = new("rebalance");
    public static readonly DutyKind FollowL1 = new("follow-l1");
    public static readonly DutyKind FollowReplica = new("follow-replica");
    public static readonly DutyKind Rebroadcast = new("rebroadcast");
    public static readonly DutyKind Batch = new("batch");
    public static readonly DutyKind Evidence = new("evidence");
    public static readonly DutyKind Cleanup = new("cleanup");

    public static readonly ImmutableArray<DutyKind> All =
    [
        Propose, Build, Sign, Store, Broadcast, Attest, Publish, Import, Notify, Tally, Activate, Request,
        Startup, Heartbeat, Probe, Rebalance, FollowL1, FollowReplica, Rebroadcast, Batch, Evidence, Cleanup,
    ];
}
