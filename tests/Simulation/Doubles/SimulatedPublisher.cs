using System.Collections.Concurrent;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Settlement.Publishing;

namespace Cloud.Simulation.Doubles;

/// <summary>A silo's publisher without keys and fees: posts what the queue has while the publisher's grain is awake here, and what is locked in others' places.</summary>
internal sealed class SimulatedPublisher(
    PublicationQueue queue, Func<bool> isPublisher, SimulatedL1Adapter l1, TimeProvider time, Func<ReplicaNode> replica) : ILifecycleParticipant<ISiloLifecycle>
{
    private const int Remembered = 8;
    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<Hash256, bool> _running = new();
    private volatile bool _isStopped;

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(SimulatedPublisher),
        ServiceLifecycleStage.Active + 1,
        cancellationToken =>
        {
            queue.Queued += () => _ = Look();
            _ = Run();
            return Task.CompletedTask;
        },
        cancellationToken =>
        {
            _isStopped = true;
            return Task.CompletedTask;
        });

    private async Task Run()
    {
        while (!_isStopped)
        {
            await Look();
            l1.PublishLocked(replica().View.Locks, Complete);
            await RepairAsync();
            await l1.Changed;
        }
    }

    /// <summary>The replica says what is wrong and what belongs in its place, as for <c>ReplicaLocks</c>.</summary>
    private async Task RepairAsync()
    {
        if (l1.HasWrongBody && replica().View.Locks is [var next, ..]
            && await replica().FindL1TipAsync() is { FirstSkipped: { } number, CanBeInvalidated: false })
        {
            l1.Repair(number, next, Complete);
        }
    }

    private CheckpointPublication? Complete(LockCertificate held) =>
        replica().View.FindChunks(held.Checkpoint) is { } chunks
            ? new CheckpointPublication(held.Checkpoint, null, chunks, default, DateTimeOffset.MaxValue)
            : null;

    private async Task Look()
    {
        if (!isPublisher())
        {
            queue.Forget();
            return;
        }

        try
        {
            foreach (QueuedPublication queued in (await queue.ReadAsync()).Queue)
            {
                if (_running.TryAdd(queued.Job.Checkpoint, true))
                {
                    _ = Post(queued.Job, queued.Checkpoint);
                }
            }
        }
        catch (Exception)
        {
            // Its storage fails as the seed says; the next block asks again.
        }
    }

    private async Task Post(PublicationJob job, Hash256 checkpoint)
    {
        while (!_isStopped)
        {
            try
            {
                if (await queue.FindAsync(checkpoint) is { } payload)
                {
                    bool hasLanded = await l1.PublishAsync(payload);
                    PublicationRecord record = new(job, hasLanded ? PublicationEnd.Landed : PublicationEnd.Expired, [], null, "");
                    while (await queue.TryChangeAsync(await queue.ReadAsync(), ledger => Ended(ledger, record)) is null)
                    {
                        // Another silo has written.
                    }

                    await queue.RemoveAsync(job.Checkpoint);
                }

                _running.TryRemove(job.Checkpoint, out _);
                return;
            }
            catch (Exception)
            {
                await Task.Delay(Retry, time);
            }
        }
    }

    /// <summary>A short history: the ledger is encoded and decoded at each change.</summary>
    private static PublicationLedger Ended(PublicationLedger ledger, PublicationRecord record)
    {
        PublicationLedger next = ledger.Ended(record);
        return next with { History = [.. next.History.TakeLast(Remembered)] };
    }
}
