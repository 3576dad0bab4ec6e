namespace Cloud.Replica.Turns;

/// <summary>What waits in a <see cref="TurnQueue"/>.</summary>
internal interface ITurnInput
{
    /// <summary>Runs in a turn.</summary>
    void Handle(DateTimeOffset now);

    /// <summary>Its turn is durable and shown.</summary>
    void Complete();

    /// <summary>The queue has stopped. May come after <see cref="Complete"/>.</summary>
    void Fail(Exception exception);
}
