using System.Collections.Immutable;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;

namespace Cloud.Settlement.Rewards;

/// <summary>Finds the proven checkpoints that the contract still has, by its events from the newest block backwards. What an endpoint makes up is not what the ring commits to, and is left out.</summary>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract.</param>
/// <param name="clock">Its time.</param>
public sealed class ProvenCheckpointReader(IL1Client client, Address rollup, RollupClock clock)
{
    private readonly SortedDictionary<ulong, CheckpointRecord> _records = [];
    private readonly Dictionary<ulong, Committee> _committees = [];
    private bool _hasAll;

    /// <summary>Reads them.</summary>
    /// <param name="searchFrom">The first block that is searched.</param>
    /// <param name="above">Number of a checkpoint: it and those before it are left out.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The checkpoints, oldest first; those are left out whose events are older than the first block.</returns>
    public async Task<ImmutableArray<ProvenCheckpoint>> ReadAsync(
        ulong searchFrom, ulong above = 0, CancellationToken cancellationToken = default)
    {
        L1Block head = await client.GetHeadAsync(cancellationToken).ConfigureAwait(false);

        await foreach (ImmutableArray<L1Log> logs in LogSearch
            .BackwardsAsync(client, rollup, searchFrom, head.Number, cancellationToken).ConfigureAwait(false))
        {
            for (int i = logs.Length - 1; i >= 0; i--)
            {
                await TakeAsync(RollupEvent.Read(logs[i]), above, cancellationToken).ConfigureAwait(false);
            }

            if (IsComplete)
            {
                break;
            }
        }

        ImmutableArray<ProvenCheckpoint>.Builder found = ImmutableArray.CreateBuilder<ProvenCheckpoint>();
        foreach ((ulong number, CheckpointRecord record) in _records)
        {
            Address? late = await client.ViewAsync(rollup, RollupAbi.LatePublishers(record.Hash()), cancellationToken)
                .ConfigureAwait(false);
            if (_committees.TryGetValue(EpochOf(record), out Committee? committee))
            {
                Address publisher = late is { IsZero: false } other ? other : committee.ProposerAt(record.Slot);
                found.Add(new ProvenCheckpoint(number, record, committee, publisher));
            }
        }

        return found.ToImmutable();
    }

    private bool IsComplete => _hasAll && _records.Values.All(record => _committees.ContainsKey(EpochOf(record)));

    private ulong EpochOf(CheckpointRecord record) => clock.EpochOf(record.Slot);

    private async Task TakeAsync(RollupEvent? read, ulong above, CancellationToken cancellationToken)
    {
        switch (read)
        {
            case RollupEvent.CommitteeDrawn drawn when Committee.Of(drawn.Epoch, drawn.Members, drawn.Seed) is CommitteeResult.Formed formed:
                _committees.TryAdd(drawn.Epoch, formed.Committee);
                break;
            case RollupEvent.CheckpointProposed posted when posted.Number <= above:
                _hasAll = true;
                break;
            case RollupEvent.CheckpointProposed posted
                when !_hasAll && !posted.Record.IsInsideBatch && !_records.ContainsKey(posted.Number):
                Hash256? kept = await client.ViewAsync(rollup, RollupAbi.ProvenHash(posted.Number), cancellationToken)
                    .ConfigureAwait(false);
                if (kept == posted.Record.Hash())
                {
                    _records.Add(posted.Number, posted.Record);
                }

                // The contract forgets the oldest first: below one that it does not know any more there is nothing.
                _hasAll = kept is null or { IsZero: true } && _records.Count > 0 && posted.Number < _records.Keys.First();
                break;
        }
    }
}
