namespace Cloud.Grains.Publishing;

/// <summary>Whether this process's publisher must post at once, as a drain asks. Safe for several threads.</summary>
/// <remarks>It lapses unless it is renewed, so that it also ends when the process that asked dies.</remarks>
internal sealed class PostingUrgency(TimeProvider time)
{
    /// <summary>Several polls of L1, and room for a renewal that is late.</summary>
    internal static readonly TimeSpan Hold = TimeSpan.FromSeconds(10);

    private long _until;

    public bool IsActive => time.GetUtcNow().UtcTicks < Volatile.Read(ref _until);

    public void Renew() => Volatile.Write(ref _until, (time.GetUtcNow() + Hold).UtcTicks);
}
