using Cloud.Duties.Alarms;

namespace Cloud.Settlement.Following;

/// <summary>The alarm of a node that needs a checkpoint from L1 and cannot read it. Not thread-safe.</summary>
/// <param name="alarms">The node's alarms; null for none.</param>
/// <param name="subject">Which part of the node waits.</param>
internal sealed class CheckpointWait(AlarmRegistry? alarms, string subject)
{
    private (ulong Number, DateTimeOffset Since)? _waiting;

    /// <summary>The alarm.</summary>
    public static AlarmKind Unavailable { get; } = new(
        "checkpoint-unavailable",
        AlarmSeverity.Degraded,
        "Give the node a beacon node (--l1-beacon), a blob store (--blobs) or a peer that has the checkpoint's blobs. "
        + "It retries until it has them, or until L1 drops the checkpoint.");

    /// <summary>How long a wait may last without the alarm. A beacon node can be two slots behind.</summary>
    public static TimeSpan Timeout { get; } = TimeSpan.FromSeconds(30);

    /// <summary>An attempt has failed. Of several checkpoints the lowest counts: the others build on it.</summary>
    /// <param name="number">The checkpoint.</param>
    /// <param name="cause">Why, in full sentences.</param>
    /// <param name="now">The present.</param>
    public void Fail(ulong number, string cause, DateTimeOffset now)
    {
        if (number > _waiting?.Number)
        {
            return;
        }

        _waiting = (number, _waiting?.Since ?? now);
        if (now - _waiting.Value.Since >= Timeout)
        {
            alarms?.Raise(Unavailable, $"Checkpoint {number} is on L1 and cannot be read. {cause}", subject);
        }
    }

    /// <summary>A checkpoint was read, or is no longer needed.</summary>
    /// <param name="number">The checkpoint.</param>
    public void End(ulong number)
    {
        if (number == _waiting?.Number)
        {
            _waiting = null;
            alarms?.Clear(Unavailable, subject);
        }
    }
}
