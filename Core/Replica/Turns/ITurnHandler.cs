namespace Cloud.Replica.Turns;

/// <summary>What a <see cref="TurnQueue"/> drives.</summary>
internal interface ITurnHandler
{
    /// <summary>Makes readers and subscribers see what the turn changed. It is durable.</summary>
    void Show();

    /// <summary>A turn is over: what has waited for that is put into the inbox. May be called beside a turn.</summary>
    /// <param name="isLast">Whether no other turn follows, unless this causes one.</param>
    void Gather(bool isLast);

    /// <summary>Does what is due.</summary>
    void Tick(DateTimeOffset now);

    /// <summary>When <see cref="Tick"/> has something to do at the latest.</summary>
    DateTimeOffset NextDeadline();

    /// <summary>The queue has ended: nothing is handled or shown any more. May be called beside a turn.</summary>
    void Stopped();
}
