namespace Cloud.Tenants;

/// <summary>One part of what a rollup's customers own. Each part is stored and versioned by itself.</summary>
internal interface ITenantState;

/// <inheritdoc/>
internal interface ITenantState<TSelf> : ITenantState
    where TSelf : ITenantState<TSelf>
{
    /// <summary>The name under which it is stored. Never rename it.</summary>
    static abstract string Part { get; }

    /// <summary>The state before the first command.</summary>
    static abstract TSelf Empty { get; }
}
