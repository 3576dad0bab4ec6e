using Cloud.Cli.CommandLine;

namespace Cloud.Cli.Funds;

/// <summary>Waits for a time on L1's clock.</summary>
/// <param name="session">L1 and the clock.</param>
internal sealed class L1Wait(BridgeSession session)
{
    // The delays of a local chain are shorter, so that one run of a command does all steps there.
    private static readonly TimeSpan Brief = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(2);

    private readonly Standstill _standstill = new(session.Terminal.Time, TimeSpan.FromMinutes(10));
    private ulong _newest;

    /// <summary>Waits until L1 has a block of a time.</summary>
    /// <param name="session">L1 and the clock.</param>
    /// <param name="time">The time.</param>
    /// <param name="isPatient">Whether to wait for longer than two minutes.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Whether the time has come.</returns>
    /// <exception cref="ChainException">L1 shows no new block for ten minutes.</exception>
    public static async Task<bool> UntilAsync(
        BridgeSession session, DateTimeOffset time, bool isPatient, CancellationToken cancellationToken)
    {
        TimeProvider clock = session.Terminal.Time;
        long start = clock.GetTimestamp();
        L1Wait l1 = new(session);
        while (true)
        {
            TimeSpan left = time - await l1.ReadTimeAsync(cancellationToken).ConfigureAwait(false);
            if (left <= TimeSpan.Zero || (!isPatient && (left > Brief || clock.GetElapsedTime(start) > Brief)))
            {
                return left <= TimeSpan.Zero;
            }

            await Task.Delay(Poll, clock, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The time of L1's newest block.</summary>
    /// <exception cref="ChainException">It has shown no new block to these calls for ten minutes.</exception>
    public async Task<DateTimeOffset> ReadTimeAsync(CancellationToken cancellationToken)
    {
        ulong now = (await session.L1.HeadAsync(cancellationToken).ConfigureAwait(false)).Timestamp;
        _newest = Math.Max(_newest, now);
        return _standstill.IsOver(_newest)
            ? throw new ChainException(new Refusal(
                $"L1 has shown no new block for {_standstill.Minutes} minutes",
                "check the endpoint of --l1, and repeat the command"))
            : DateTimeOffset.FromUnixTimeSeconds((long)now);
    }
}
