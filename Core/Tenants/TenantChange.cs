namespace Cloud.Tenants;

/// <summary>What a command decides.</summary>
/// <param name="State">The next state; the same object where nothing changes.</param>
/// <param name="Refusal">Why nothing changes; null if the command is accepted.</param>
/// <param name="IsVolatile">Whether the change may be lost, and so needs no write.</param>
/// <param name="IsDated">
/// Whether the version rises to the time in ms. Of two histories from one backup, the one changed last then wins.
/// </param>
internal readonly record struct TenantChange<T>(
    T State, TenantRefusal? Refusal = null, bool IsVolatile = false, bool IsDated = false);
