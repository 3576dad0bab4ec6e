using System.Diagnostics;
using Cloud.Deployment.Genesis;
using Cloud.Execution.Building;
using Cloud.Execution.Ordering;
using Cloud.Execution.Pool;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Time;
using Cloud.Replica.Turns;
using Cloud.Storage;

namespace Cloud.Replica.Production;

/// <summary>Builds a chunk beside the turns: each flashblock is signed, journaled as shown, and only then emitted.</summary>
internal sealed class ChunkProducer(
    GenesisConfig genesis,
    Timetable timetable,
    TimeProvider time,
    WorkLane lane,
    TurnQueue turns,
    TransactionPool pool,
    SenderCache senders,
    ProductionHandler handler,
    EvmFaults evmFaults,
    ExternalBuilder? external)
{
    internal Task<BuildOutcome> BuildAsync(
        BuildRequest request, IFlashblockPublisher publisher, CancellationToken cancellationToken) =>
        lane.RunBesideAsync(() => BuildChunkAsync(request, publisher, cancellationToken));

    private async Task<BuildOutcome> BuildChunkAsync(BuildRequest request, IFlashblockPublisher publisher, CancellationToken cancellationToken)
    {
        using BuilderOrdering? ordering = external?.Begin(request.Slot, request.Index);
        try
        {
            while (true)
            {
                (BuildOutcome? refusal, BuildPlan? plan) = await turns.AskAsync(now => handler.Prepare(request, now));
                if (refusal is not null)
                {
                    return refusal;
                }

                if (plan is null)
                {
                    TimeSpan left = request.Deadline - turns.Now;
                    if (left <= TimeSpan.Zero)
                    {
                        return new BuildOutcome.CannotResume("this node has not synced the slot's L1 messages");
                    }

                    await Task.Delay(UntilNextTry(left), time, cancellationToken);
                    continue;
                }

                plan = plan with { Chunk = plan.Chunk with { RunAside = RunAside } };

                // A builder cannot go on from flashblocks of before a restart: the mempool ends such a chunk.
                if (ordering is not null && plan.Emitted.IsEmpty)
                {
                    plan = plan with { Chunk = plan.Chunk with { Ordering = ordering } };
                }

                (BuildOutcome? outcome, TimeSpan wait) = await BuildOnceAsync(request, plan, publisher, cancellationToken);
                if (outcome is BuildOutcome.Sealed && plan.Emitted.IsEmpty)
                {
                    ordering?.Sealed();
                }

                if (outcome is not null)
                {
                    return outcome;
                }

                // Nothing is promised yet: the next flashblock's time may bring enough transactions.
                await Task.Delay(wait, time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return BuildOutcome.Stopped.Instance;
        }
        catch (ForkDiscardedException)
        {
            return new BuildOutcome.ParentUnavailable(request.Parent);
        }
        catch (ObjectDisposedException)
        {
            return BuildOutcome.Stopped.Instance;
        }
        catch (StorageException exception)
        {
            return new BuildOutcome.StorageFailed(exception.Message);
        }
    }

    private async Task<(BuildOutcome? Outcome, TimeSpan Wait)> BuildOnceAsync(
        BuildRequest request, BuildPlan plan, IFlashblockPublisher publisher, CancellationToken cancellationToken)
    {
        ChunkBuilder builder;
        BuiltFlashblock? repeated = null;
        if (plan.Emitted.IsEmpty)
        {
            builder = new ChunkBuilder(plan.Chunk, pool, time);
        }
        else
        {
            switch (ChunkBuilder.Resume(plan.Chunk, [.. plan.Emitted], pool, senders, time, cancellationToken))
            {
                case ChunkResumption.Resumed resumed:
                    (builder, repeated) = (resumed.Builder, resumed.Last);
                    break;
                case ChunkResumption.Mismatch mismatch:
                    return (new BuildOutcome.CannotResume($"flashblock {mismatch.Index}: emitted {mismatch.Emitted}, computed {mismatch.Computed}"), default);
                case ChunkResumption.InvalidTransaction invalid:
                    return (new BuildOutcome.CannotResume($"flashblock {invalid.Index}, transaction {invalid.Transaction}: {invalid.Reason}"), default);
                default:
                    throw new InvalidOperationException();
            }
        }

        builder.Faulted = (transaction, exception) => evmFaults.Report(request.Slot, transaction, exception);
        using (builder)
        {
            Hash256 previous = plan.Previous;
            BuildOutcome? ended = null;
            bool isTooFew = false;
            using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            try
            {
                if (plan.Intended is { } intended)
                {
                    // It may be signed, and was shown to nobody.
                    await EmitAsync(intended, repeated!, stop.Token);
                }

                await builder.RunAsync(
                    async (built, token) =>
                    {
                        int own = built.Prefix.Used.Transactions - plan.Chunk.Context.Deposits.Length;
                        if (built.Index == 0 && own < request.MinTransactions && plan.Chunk.Context.Deposits.IsEmpty)
                        {
                            isTooFew = true;
                            throw new OperationCanceledException();
                        }

                        if (plan.Begun?.TrySign() == false)
                        {
                            // The slot before has taken the place meanwhile, and a later window builds on it.
                            ended = BuildOutcome.TooFewTransactions.Instance;
                            throw new OperationCanceledException();
                        }

                        FlashblockPayload payload = new(
                            request.Slot,
                            request.Producer,
                            request.Index,
                            (uint)built.Index,
                            FlashblockPayload.PayloadIdOf(request.Slot, request.Index),
                            plan.Chunk.Context.Number,
                            previous,
                            built.IsLast,
                            (ulong)Math.Max(0, turns.Now.ToUnixTimeMilliseconds()),
                            built.Index == 0 ? plan.Chunk.Context.ToBase() : null,
                            built.ToDiff());
                        if (publisher.NeedsIntent
                            && !await turns.AskAsync(now => handler.Intend(payload, now), isUrgent: true))
                        {
                            ended = new BuildOutcome.SigningRefused(payload.Index);
                            throw new OperationCanceledException();
                        }

                        await EmitAsync(payload, built, token);
                    },
                    stop.Token);
            }
            catch (OperationCanceledException) when (ended is not null)
            {
                return (ended, default);
            }
            catch (OperationCanceledException) when (isTooFew)
            {
                // It has signed nothing, and the next try checks its place again.
                _ = plan.Begun?.TryGiveWay();
                TimeSpan left = request.Deadline - turns.Now;
                return left <= TimeSpan.Zero ? (BuildOutcome.TooFewTransactions.Instance, default) : (null, UntilNextTry(left));
            }
            catch (Exception exception) when (IsUnexpected(exception) && builder.NewestTransaction is { } newest)
            {
                throw new InvalidOperationException(
                    $"{exception.Message} (the last transaction executed was {newest.Hash})", exception);
            }

            // The wait for a slow call can use up the slot's last window. Without the flag the next slot would begin
            // only when this one is attested, which takes as long as the call again.
            BuildRequest sealing = builder.HasSetAside && !HasWindowAfter(request)
                ? request with { IsLast = true }
                : request;
            return (await turns.AskAsync(_ => handler.Seal(sealing, plan, builder.Chunk!)), default);

            async Task EmitAsync(FlashblockPayload payload, BuiltFlashblock built, CancellationToken token)
            {
                if (await publisher.SignAsync(payload, token) is not { } signature)
                {
                    ended = new BuildOutcome.SigningRefused(payload.Index);
                    throw new OperationCanceledException();
                }

                using Activity? span = lane.Spans?.Start("show", request.Slot);
                Flashblock flashblock = new(genesis.Context, payload, signature);

                // Checked in the turn: the proposer's next activation may have read what there is to go on from.
                ended = await turns.AskAsync(
                    now => token.IsCancellationRequested
                        ? BuildOutcome.Stopped.Instance
                        : handler.Publish(flashblock, built.Prefix, request.Beginning, now),
                    isUrgent: true);
                if (ended is not null)
                {
                    throw new OperationCanceledException();
                }

                previous = payload.Hash;
                await publisher.EmitAsync(flashblock, token);
            }
        }
    }

    private bool HasWindowAfter(BuildRequest request) =>
        timetable.ChooseNext(request.Slot, Math.Max(0, timetable.ChunksPerSlot - request.ChunksLeft), turns.Now)
            is NextChunk.Build;

    /// <summary>It may outlast a build that was given up, so the lane counts it: the node's files stay open.</summary>
    private Task<bool> RunAside(Action run) => lane.RunBesideAsync(() =>
    {
        run();
        return Task.FromResult(true);
    });

    /// <summary>Whether <see cref="BuildChunkAsync"/> has no outcome for it.</summary>
    private static bool IsUnexpected(Exception exception) => exception
        is not (OperationCanceledException or ForkDiscardedException or ObjectDisposedException or StorageException);

    /// <summary>A flashblock's time, or what is left. Timers cut off parts of a millisecond: without one more the loop would spin through the last of them.</summary>
    private TimeSpan UntilNextTry(TimeSpan left)
    {
        TimeSpan interval = timetable.Budgets.FlashblockInterval;
        return left < interval ? left + TimeSpan.FromMilliseconds(1) : interval;
    }
}
