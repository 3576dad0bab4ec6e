using System.Collections.Immutable;
using Cloud.Grains.Feed;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Validation;
using Cloud.Replica.Work;

namespace Cloud.Grains.Batches;

/// <summary>A silo's part in certified batches: what its members share, and which of them has something to bundle. Safe for several threads.</summary>
internal sealed class SiloBatches(SiloContext silo, BatchValidator validator, Peers peers, IWorkRunner work)
{
    // In an order of their own: a simulation wakes them in the same order each time.
    private ImmutableSortedDictionary<Address, BatchProducer> _producers = ImmutableSortedDictionary<Address, BatchProducer>.Empty;

    internal BatchValidator Validator => validator;

    internal BatchIntake Intake { get; } = new(silo, validator, work);

    internal CertifiedBatches Certified { get; } = new(silo, validator, peers, work);

    /// <summary>Whether the accounts get other producers within a round and what a call may take.</summary>
    internal bool IsEpochEnding => EpochAt(silo.Now) != EpochAt(silo.Now + validator.Rules.Interval + silo.Options.ResendAfter);

    internal void Join(Address member, BatchProducer producer) => ImmutableInterlocked.Update(ref _producers, producers => producers.SetItem(member, producer));

    internal void Leave(Address member, BatchProducer producer) =>
        ImmutableInterlocked.Update(ref _producers, producers => producers.GetValueOrDefault(member) == producer ? producers.Remove(member) : producers);

    /// <summary>Who bundles an account's transactions now; null where the committee is not known here.</summary>
    internal Address? ProducerOf(in Address sender) =>
        silo.Committees.Known(silo.Consensus.BuildingSlotAt(silo.Now) ?? 0) is SlotCommittee.Known known ? AccountPartition.ProducerOf(known.Committee, in sender) : null;

    /// <summary>The pool has something new for a member.</summary>
    /// <returns>False where it is not awake here.</returns>
    internal bool Wake(Address member)
    {
        BatchProducer? producer = _producers.GetValueOrDefault(member);
        producer?.Wake();
        return producer is not null;
    }

    /// <summary>Looks after what nobody tells of: transactions that come back from a lost slot or an expired batch, or whose own producer is away.</summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(silo.Options.Heartbeat, silo.Time, cancellationToken);
            Certified.Repeat();
            if (silo.Replica.Pool.Counts.Pending > 0)
            {
                foreach (BatchProducer producer in _producers.Values)
                {
                    producer.Wake();
                }
            }
        }
    }

    private ulong EpochAt(DateTimeOffset time) => silo.Rollup.Committees.EpochOf(silo.Consensus.BuildingSlotAt(time) ?? 0);
}
