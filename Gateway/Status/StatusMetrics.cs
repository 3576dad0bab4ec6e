using Cloud.Gateway.Metrics;
using Cloud.Gateway.Status.Documents;
using Cloud.Replica.Node;

namespace Cloud.Gateway.Status;

/// <summary>Counts and times what the status API's events tell: for its overview, and for the chain's instruments. Not safe for several threads.</summary>
/// <param name="metrics">The instruments.</param>
internal sealed class StatusMetrics(ChainMetrics metrics)
{
    private readonly RungTimings _timings = new();
    private readonly RateMeter _rate = new();
    private long _given;
    private long _broken;

    /// <summary>Promises that were given and broken.</summary>
    public PromisesDocument Promises => new(_given, _broken);

    /// <summary>How long transactions took to each rung.</summary>
    public RungTimesDocument Times(DateTimeOffset now) => _timings.Read(now);

    /// <summary>Transactions that were preconfirmed a second.</summary>
    public double Rate(DateTimeOffset now) => _rate.Read(now);

    /// <summary>Adds the levels that are read when somebody asks.</summary>
    public void Observe(ReplicaNode node, SettlementBook settlement, EventLog log, Func<double> checkpointAge)
    {
        metrics.Observe("preconf.checkpoint.age", "s", "Time since the newest checkpoint landed; since the start if none did", checkpointAge);
        metrics.Observe("preconf.pool.transactions", "{transaction}", "Transactions that wait", () => node.Pool.Counts.Pending + node.Pool.Counts.Queued);
        metrics.Observe("preconf.publisher.in_flight", "{transaction}", "Checkpoints' transactions that wait to be mined", () => settlement.Present.Ledger.Lanes.Sum(lane => lane.Items.Count(item => item.Inclusion is null)));
        metrics.Observe("preconf.streams", "{stream}", "Open event streams", () => log.Streams);
        metrics.Observe(node.Memory);
    }

    /// <summary>A transaction was preconfirmed for the first time, or again after a fall.</summary>
    public void Promised(DateTimeOffset at)
    {
        _given++;
        _rate.Add(1, at);
    }

    /// <summary>A transaction reached a rung.</summary>
    public void Reached(TransactionState rung, TimeSpan took, DateTimeOffset at)
    {
        _timings.Add(rung, took, at);
        metrics.Rung(TransactionDocuments.NameOf(rung), took);
    }

    /// <summary>A checkpoint was locked.</summary>
    public void Locked(TimeSpan sinceCertificate) => metrics.Locked(sinceCertificate);

    /// <summary>A promise did not hold.</summary>
    public void Broken(string reason)
    {
        _broken++;
        metrics.Broken(reason);
    }

    /// <inheritdoc cref="ChainMetrics.Executed"/>
    public void Executed(TimeSpan margin) => metrics.Executed(margin);

    /// <inheritdoc cref="ChainMetrics.Certified"/>
    public void Certified(TimeSpan sinceSeal) => metrics.Certified(sinceSeal);

    /// <inheritdoc cref="ChainMetrics.Landed"/>
    public void Landed() => metrics.Landed();

    /// <inheritdoc cref="ChainMetrics.Reorg"/>
    public void Reorg(string kind) => metrics.Reorg(kind);

    /// <inheritdoc cref="ChainMetrics.Evidence"/>
    public void Evidence() => metrics.Evidence();
}
