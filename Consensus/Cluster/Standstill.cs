namespace Cloud.Consensus.Cluster;

/// <summary>Whether this process may still act for its validators. One that stood still, with its machine or alone, may have been declared dead, and others go on with its work: it asks before it signs anything. Safe for several threads.</summary>
/// <param name="patience">Silence after which others may have taken over; above zero.</param>
/// <param name="time">The clock, which goes on while the process does not.</param>
/// <param name="isMember">Asks the cluster whether this silo still counts.</param>
internal sealed class Standstill(TimeSpan patience, TimeProvider time, Func<Task<bool>> isMember)
{
    private static readonly Task<bool> Allowed = Task.FromResult(true);
    private readonly Lock _gate = new();
    private DateTimeOffset _last = time.GetUtcNow();
    private Task<bool>? _question;

    /// <summary>Notes that the process runs; to be called more often than the others are patient.</summary>
    /// <returns>Whether it may act: at once where it has not stood still, else when the cluster has answered.</returns>
    internal Task<bool> MayActAsync()
    {
        lock (_gate)
        {
            DateTimeOffset now = time.GetUtcNow();
            if (_question is null && (now - _last).Duration() < patience)
            {
                _last = now;
                return Allowed;
            }

            // On no grain's scheduler: it would end with the grain, and all others wait for the answer.
            return _question ??= Task.Run(AskAsync);
        }
    }

    private async Task<bool> AskAsync()
    {
        bool? isStill = null;
        try
        {
            return (isStill = await isMember()).Value;
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            // Nobody could tell: the next one who wants to act asks again.
            return false;
        }
        finally
        {
            lock (_gate)
            {
                // Who is dead for the others stays so, and has to start again.
                if (isStill != false)
                {
                    _last = isStill == true ? time.GetUtcNow() : DateTimeOffset.MinValue;
                    _question = null;
                }
            }
        }
    }
}
