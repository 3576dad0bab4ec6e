using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Validation;
using Cloud.Replica.Node;

namespace Cloud.Batches;

/// <summary>
/// A silo's part in certified batches: what its members share, and which of them has something to bundle. Safe for
/// several threads.
/// </summary>
internal sealed class SiloBatches(
    BatchValidator validator,
    BatchIntake intake,
    CertifiedBatches certified,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IReplicaReader> replica,
    ICommittees committees,
    DutyScope scope)
{
    // In an order of their own: a simulation wakes them in the same order each time.
    private ImmutableSortedDictionary<Address, BatchProducer> _producers =
        ImmutableSortedDictionary<Address, BatchProducer>.Empty;

    internal BatchValidator Validator => validator;

    internal BatchIntake Intake => intake;

    internal CertifiedBatches Certified => certified;

    /// <summary>Whether the accounts get other producers within a round and what a call may take.</summary>
    private bool IsEpochEnding =>
        EpochAt(scope.Now) != EpochAt(scope.Now + validator.Rules.Interval + options.ResendAfter);

    internal void Join(Address member, BatchProducer producer) =>
        ImmutableInterlocked.Update(ref _producers, producers => producers.SetItem(member, producer));

    internal void Leave(Address member, BatchProducer producer) =>
        ImmutableInterlocked.Update(
            ref _producers,
            producers => producers.GetValueOrDefault(member) == producer ? producers.Remove(member) : producers);

    /// <summary>Who bundles an account's transactions now; null where the committee is not known here.</summary>
    private Address? ProducerOf(in Address sender) =>
        committees.Known(rollup.Timetable.Consensus.BuildingSlotAt(scope.Now) ?? 0) is SlotCommittee.Known known
            ? AccountPartition.ProducerOf(known.Committee, in sender) : null;

    /// <summary>The pool took a transaction of an account: wakes its producer, if that is here.</summary>
    /// <returns>Who else needs the transaction.</returns>
    internal TransactionRoute OnAccepted(in Address sender)
    {
        if (ProducerOf(in sender) is not { } member)
        {
            return TransactionRoute.All;
        }

        BatchProducer? producer = _producers.GetValueOrDefault(member);
        producer?.Wake();

        // What comes at the end of an epoch may be bundled in the next one, by another member.
        return IsEpochEnding ? TransactionRoute.All
            : producer is null ? new TransactionRoute.ToProducer(member)
            : TransactionRoute.None;
    }

    /// <summary>
    /// Looks after what nobody tells of: transactions that come back from a lost slot or an expired batch, or whose own
    /// producer is away.
    /// </summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(options.Heartbeat, scope.Time, cancellationToken);
            Certified.Repeat();
            if (replica.Node.Pool.Counts.Pending > 0)
            {
                foreach (BatchProducer producer in _producers.Values)
                {
                    producer.Wake();
                }
            }
        }
    }

    private ulong EpochAt(DateTimeOffset time) =>
        rollup.Committees.EpochOf(rollup.Timetable.Consensus.BuildingSlotAt(time) ?? 0);
}
