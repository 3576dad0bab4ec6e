using System.Globalization;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;

namespace Cloud.Cli.Proving;

/// <summary>Writes what a prover does. A line that the step before had too is left out.</summary>
/// <param name="terminal">Where it goes.</param>
/// <param name="key">The prover's address.</param>
/// <param name="verifier">The verifier at the start.</param>
internal sealed class ProverReport(Terminal terminal, Address key, Address verifier)
{
    private HashSet<string> _before = [];
    private string _progress = "";
    private Address _verifier = verifier;

    /// <summary>What held the last step up; null for nothing.</summary>
    public string? Obstacle { get; private set; }

    public void Write(Prover prover, ProverStep step)
    {
        Obstacle = step.Events.OfType<FollowerEvent.Waiting>().FirstOrDefault()?.Message
            ?? step.Problem ?? prover.Follower.Halt?.Reason;
        FollowerProgress at = prover.Follower.Progress;
        string progress = string.Create(
            CultureInfo.InvariantCulture,
            $"L1 block {at.L1Block}, {at.L1Behind} behind; checkpoint {at.Number}, L2 block {at.Block}, "
                + $"state {at.StateRoot}; {step.Shares} signatures");
        if (progress != _progress && !step.Events.IsEmpty)
        {
            terminal.Output.WriteLine(_progress = progress);
        }

        ProvingTerms terms = prover.Terms;
        if (terms.Verifier != _verifier)
        {
            _verifier = terms.Verifier;
            terminal.Output.WriteLine($"the verifier is now {_verifier}: {terms.Threshold} of {terms.Provers.Length}");
        }

        HashSet<string> lines = [];
        foreach (FollowerEvent.Waiting waiting in step.Events.OfType<FollowerEvent.Waiting>())
        {
            Once(terminal.Errors, waiting.Message);
        }

        Once(terminal.Errors, step.Problem);
        if (terms.TakeOver is { } takeOver)
        {
            Once(terminal.Errors, $"warning: {takeOver} Have the owner name the provers again with cloud govern.");
        }

        if (terms.IsInStandby(key))
        {
            Once(terminal.Output, $"{key} is a standby prover; it proves once proofs have stopped");
        }
        else if (terms.Set.Second.Contains(key))
        {
            Once(terminal.Errors, $"warning: {key} is a second prover's key, which only preconf-prover endorses with");
        }
        else if (!terms.Provers.Contains(key))
        {
            Once(
                terminal.Errors,
                $"warning: the verifier {_verifier} does not know the prover {key}; it follows the chain, and proves "
                    + "once governance registers it");
        }

        if (step.Warning is { } warning)
        {
            Once(terminal.Errors, $"warning: {warning}");
        }
        else if (prover.Follower.Halt is { Cause: not HaltCause.DataMissing } halt)
        {
            Once(terminal.Errors, $"warning: checkpoint {halt.Checkpoint.Number} is not followed: {halt.Reason}");
        }

        foreach (ProverTransaction sent in step.Sent)
        {
            Once(sent.IsMined ? terminal.Output : terminal.Errors, sent.ToString());
        }

        if (step is { Submitted: { } submitted, Statement: { } statement })
        {
            // A checkpoint or another prover's proof can land between the reading of L1 and the sending.
            string next = submitted is SenderOutcome.Mined ? "" : " The prover tries again while it is needed.";
            Once(terminal.Output, $"proof up to checkpoint {statement.To}: {submitted.Describe()}{next}");
        }

        _before = lines;

        void Once(TextWriter writer, string? line)
        {
            if (line is not null && lines.Add(line) && !_before.Contains(line))
            {
                writer.WriteLine(PlainText.Of(line));
            }
        }
    }
}
