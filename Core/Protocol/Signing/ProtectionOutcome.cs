namespace Cloud.Protocol.Signing;

/// <summary>What <see cref="SlashingProtection"/> decides about one signature.</summary>
public abstract record ProtectionOutcome
{
    private ProtectionOutcome()
    {
    }

    /// <summary>The position has a new record. The key may sign once the records are durable.</summary>
    public sealed record Recorded : ProtectionOutcome;

    /// <summary>The same digest has a record already, so nothing has changed.</summary>
    public sealed record Repeated : ProtectionOutcome;

    /// <summary>The key must not sign.</summary>
    /// <param name="Message">The reason.</param>
    /// <param name="IsOvertaken">Whether the only reason is a later attestation, which is routine.</param>
    public sealed record Refused(string Message, bool IsOvertaken = false) : ProtectionOutcome;
}
