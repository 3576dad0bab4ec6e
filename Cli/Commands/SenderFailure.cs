using Cloud.L1.Sending;

namespace Cloud.Cli.Commands;

/// <summary>What to say where a transaction did not do what it should.</summary>
internal static class SenderFailure
{
    /// <summary>Says it.</summary>
    /// <returns>The exit code.</returns>
    public static int Report(Terminal terminal, SenderOutcome outcome)
    {
        switch (outcome)
        {
            case SenderOutcome.Reverted reverted:
                terminal.Fail(
                    $"transaction {reverted.Receipt.TransactionHash} failed on L1: the state changed before it ran",
                    "only its fee is paid; repeat the command, which gives the reason if it still holds");
                return ExitCode.Wrong;
            case SenderOutcome.NotMined slow:
                terminal.Fail(
                    slow.Explain($"transaction {slow.Hash} was not mined on L1 within {slow.After.TotalSeconds:F0} s"),
                    "it may still be: look it up before you send another one");
                return ExitCode.Wrong;
            case SenderOutcome.NotSent unsent:
                terminal.Fail(unsent.Message, "nothing was sent to L1; correct it and try again");
                return ExitCode.Unusable;
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }
}
