using Cloud.Replica.Events;
using Cloud.Replica.Head;
using Cloud.Replica.Ingress;
using Cloud.Replica.Journaling;
using Cloud.Replica.Production;
using Cloud.Replica.Turns;
using Cloud.Replica.Views;

namespace Cloud.Replica.Node;

/// <summary>What a node does around the inputs of each turn. Called in turns only.</summary>
internal sealed class ReplicaDriver(
    NodeJournal journal,
    ReplicaEvents events,
    OwnTerms terms,
    ProofBook proofs,
    CurrentView view,
    Intake intake,
    ReplicaDeadlines deadlines) : ITurnHandler
{
    /// <summary>First the view, then the events, so that who hears of something can read it.</summary>
    public void Show()
    {
        journal.AnnounceEvents();
        terms.Show();
        proofs.Show();
        view.Show();
        journal.ShowEvents();
    }

    public void Gather(bool isLast) => intake.TurnEnded(isLast);

    /// <inheritdoc/>
    public void Stopped()
    {
        intake.Flush();
        events.Close();
    }

    public DateTimeOffset NextDeadline() => deadlines.Next();

    public void Tick(DateTimeOffset now) => deadlines.Tick(now);
}
