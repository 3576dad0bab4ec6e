using System.Diagnostics;
using Cloud.Execution.Verification;
using Cloud.Replica.Head;
using Cloud.Replica.Journaling;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Import;

/// <summary>Executes what others have built beside the turns, and at once while the journal is replayed.</summary>
/// <remarks>Each slot has its own track: a faulty proposer's block of slow gas can outlast several slots.</remarks>
internal sealed class ImportRuns(WorkLane lane, ChunkVerifier verifier, NodeJournal journal)
{
    private long _wholeExecutions;

    /// <summary>How many chunks were executed as a whole. Thread-safe.</summary>
    internal long WholeExecutions => Interlocked.Read(ref _wholeExecutions);

    internal void Execute(FlashblockRun next, Action<object, DateTimeOffset> done) => Run(
        next.Session.Slot,
        () =>
        {
            using Activity? span = lane.Spans?.Start("execute", next.Session.Slot);
            return next.Execute();
        },
        done);

    internal void Execute(ChunkWork work, VerificationRequest request, Action<object, DateTimeOffset> done)
    {
        Interlocked.Increment(ref _wholeExecutions);
        work.Abort = new();
        CancellationToken aborted = work.Abort.Token;
        Run(work.Header.Slot, () => verifier.Verify(request, aborted), done);
    }

    private void Run(ulong slot, Func<object> run, Action<object, DateTimeOffset> done)
    {
        if (journal.IsReplaying)
        {
            done(run(), journal.ReplayTime);
        }
        else
        {
            lane.Enqueue(run, done, slot);
        }
    }
}
