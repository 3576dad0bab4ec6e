using Cloud.Deployment.Governance;

namespace Cloud.Cli.Proving;

/// <summary>Warns a prover's operator of a fork that this release does not know, from its scheduling on.</summary>
/// <param name="terminal">Where the warnings go.</param>
/// <param name="watch">Reads L1.</param>
/// <param name="l1Block">Time between L1's blocks.</param>
internal sealed class ForkWarnings(Terminal terminal, GovernanceWatch watch, TimeSpan l1Block)
{
    private static readonly TimeSpan Repeat = TimeSpan.FromHours(1);

    private DateTimeOffset _due;
    private (L2Fork? Fork, DateTimeOffset At) _warned;

    /// <summary>Reads L1 if that is due. The follower reports an L1 that does not answer.</summary>
    public async Task StepAsync(CancellationToken cancellationToken)
    {
        DateTimeOffset now = terminal.Time.GetUtcNow();
        if (watch.IsImmutable || now < _due)
        {
            return;
        }

        _due = now + (l1Block * GovernanceWatch.PollInL1Blocks);
        _ = await watch.RefreshAsync(cancellationToken);
        if (watch.State?.UnknownForks.FirstOrDefault() is { } fork
            && (fork != _warned.Fork || now > _warned.At + Repeat))
        {
            _warned = (fork, now);
            terminal.Warn(
                $"this release does not know the fork {fork.Name}: from {GovernanceText.Time(fork.Time)} on it "
                + "neither proves nor vetoes; upgrade Preconf Cloud");
        }
    }
}
