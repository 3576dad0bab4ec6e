namespace Cloud.Tenants;

/// <summary>A change of one part of the tenants' state. It is a pure function, applied where that part lives.</summary>
internal interface ITenantCommand
{
    /// <summary>The part that it changes.</summary>
    string Part { get; }

    /// <summary>Applies it. A result with a new version must be stored before anybody sees it.</summary>
    TenantReply ApplyTo(TenantRecord record, DateTimeOffset now);
}

/// <inheritdoc/>
internal interface ITenantCommand<T> : ITenantCommand
    where T : class, ITenantState<T>
{
    /// <inheritdoc/>
    string ITenantCommand.Part => T.Part;

    /// <summary>Decides what becomes of a state.</summary>
    TenantChange<T> Apply(T state, DateTimeOffset now);

    /// <inheritdoc/>
    TenantReply ITenantCommand.ApplyTo(TenantRecord record, DateTimeOffset now)
    {
        T state = record.As<T>();
        TenantChange<T> change = Apply(state, now);
        long version = change.IsVolatile ? record.Version
            : Math.Max(record.Version + 1, change.IsDated ? now.ToUnixTimeMilliseconds() : 0);
        return ReferenceEquals(change.State, state)
            ? new TenantReply(record, change.Refusal)
            : new TenantReply(new TenantRecord(version, change.State), null);
    }
}
