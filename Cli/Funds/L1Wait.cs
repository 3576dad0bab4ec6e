namespace Cloud.Cli.Funds;

/// <summary>Waits for a time on L1's clock.</summary>
internal static class L1Wait
{
    // The delays of a local chain are shorter, so that one run of a command does all steps there.
    private static readonly TimeSpan Brief = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestStandstill = TimeSpan.FromMinutes(10);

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
        (ulong Time, long SeenAt) newest = (0, start);
        while (true)
        {
            ulong now = (await session.L1.HeadAsync(cancellationToken).ConfigureAwait(false)).Timestamp;
            TimeSpan left = time - DateTimeOffset.FromUnixTimeSeconds((long)now);
            if (left <= TimeSpan.Zero || (!isPatient && (left > Brief || clock.GetElapsedTime(start) > Brief)))
            {
                return left <= TimeSpan.Zero;
            }

            newest = now > newest.Time ? (now, clock.GetTimestamp()) : newest;
            if (clock.GetElapsedTime(newest.SeenAt) > LongestStandstill)
            {
                throw new ChainException(new Refusal(
                    $"L1 has shown no new block for {LongestStandstill.TotalMinutes} minutes",
                    "check the endpoint of --l1, and repeat the command"));
            }

            await Task.Delay(Poll, clock, cancellationToken).ConfigureAwait(false);
        }
    }
}
