namespace Cloud.Tenants;

/// <summary>A part of the tenants' state as it is stored.</summary>
/// <param name="Version">Rises with each durable change. It moves with the rollup: the higher one is newer.</param>
/// <param name="State">Null before the first change.</param>
[GenerateSerializer, Immutable, Alias("TenantRecord")]
internal sealed record TenantRecord(long Version, ITenantState? State)
{
    /// <summary>A part that was never changed.</summary>
    public static TenantRecord None { get; } = new(0, null);

    /// <summary>The state, by its type.</summary>
    public T As<T>()
        where T : class, ITenantState<T> => (T?)State ?? T.Empty;
}

/// <summary>What a command came to.</summary>
/// <param name="Record">The part after it.</param>
/// <param name="Refusal">Null if it was accepted.</param>
[GenerateSerializer, Immutable, Alias("TenantReply")]
internal sealed record TenantReply(TenantRecord Record, TenantRefusal? Refusal);

/// <summary>Replaces a part by a copy from a backup, unless the stored one is as new.</summary>
[GenerateSerializer, Immutable, Alias("RestorePart")]
internal sealed record RestorePart(string Part, TenantRecord Copy) : ITenantCommand
{
    /// <inheritdoc/>
    public TenantReply ApplyTo(TenantRecord record, DateTimeOffset now) =>
        new(Copy.Version > record.Version ? Copy : record, null);
}
