using Cloud.Execution.Pool;
using Cloud.Replica.Attestation;
using Cloud.Replica.Import;
using Cloud.Replica.Ingress;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Node;

/// <summary>Runs the work of a node that time starts, and not an input. Called in turns only.</summary>
internal sealed class ReplicaDeadlines(
    TurnQueue turns,
    ChainInputs inputs,
    ChainEngine engine,
    CheckpointBook checkpoints,
    TransactionPool pool,
    ConditionChecks conditions,
    StoredBatches? batches)
{
    private DateTimeOffset _nextExpiry;

    internal DateTimeOffset Next()
    {
        // What has no deadline of its own: forgetting old slots and finished work, expiry in the pool.
        DateTimeOffset latest = turns.Now + TimeSpan.FromSeconds(5);
        DateTimeOffset? givesUp = batches?.NextDeadline(turns.Now);
        givesUp = givesUp < inputs.MayGiveUpFrom ? inputs.MayGiveUpFrom : givesUp;
        DateTimeOffset? next = ChainEngine.Earlier(givesUp, engine.NextDeadline());
        return next < latest ? next.Value : latest;
    }

    internal void Tick(DateTimeOffset now)
    {
        engine.TickFeed(now);

        if (now >= inputs.MayGiveUpFrom)
        {
            batches?.Follow(now);
        }

        engine.TickChunks(now);
        conditions.Tick(now);
        if (now >= _nextExpiry)
        {
            _nextExpiry = now + TimeSpan.FromMinutes(1);
            pool.DropExpired();
        }

        checkpoints.Answer(now);
    }
}
