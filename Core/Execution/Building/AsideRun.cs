using System.Collections.Immutable;
using Cloud.Execution.Processing;
using Cloud.Execution.State;

namespace Cloud.Execution.Building;

/// <summary>Records the calls of a slow transaction or bundle beside the builder. It decides nothing.</summary>
internal sealed class AsideRun : IDisposable
{
    // About what the builder has spent until it stopped the call.
    private static readonly TimeSpan Stopping = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stop = new();

    /// <summary>Starts it.</summary>
    /// <param name="members">The transactions, in their order.</param>
    /// <param name="state">A state of the chunk that no longer changes.</param>
    /// <param name="plan">The chunk.</param>
    /// <param name="time">The clock.</param>
    public AsideRun(
        ImmutableArray<(Transaction, Address)> members, IStateReader state, ChunkPlan plan, TimeProvider time)
    {
        Members = members;
        CancellationToken token = _stop.Token;
        Ended = plan.RunAside!(() =>
        {
            long start = time.GetTimestamp();
            Record(state, plan.Context, token);
            Took = Stopping + time.GetElapsedTime(start);
        });
    }

    public ImmutableArray<(Transaction Transaction, Address Sender)> Members { get; }

    public required bool IsConditional { get; init; }

    /// <summary>Completes when <see cref="Records"/> and <see cref="Took"/> may be read.</summary>
    public Task Ended { get; }

    public CallRecorder Records { get; } = new();

    public TimeSpan Took { get; private set; }

    /// <summary>The part of its time whose records were not used.</summary>
    /// <param name="repeated">See <see cref="ShortCalls.Repeated"/>.</param>
    public TimeSpan WasteBeside(long repeated) => Took * (1 - ((double)repeated / Math.Max(1, Records.Work)));

    /// <summary>Ends it at its next jump or call.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private void Record(IStateReader state, ChunkContext context, CancellationToken token)
    {
        try
        {
            using BlockExecution runner = new() { Cancellation = token };
            runner.Open(state, context.Chain.RulesAt(context.Timestamp), context.ToBlockContext());
            foreach ((Transaction transaction, Address sender) in Members)
            {
                _ = runner.Execute(transaction.Fields, in sender, Records);
            }
        }
        catch (Exception)
        {
            // A record is missing then. In the end the builder runs that call itself, and reports the fault.
        }
    }
}
