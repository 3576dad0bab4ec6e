using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>The newest actions of a rollup's operators.</summary>
/// <param name="Entries">Oldest first.</param>
[GenerateSerializer, Immutable, Alias("TenantAudit")]
internal sealed record TenantAudit(ImmutableArray<AuditEntry> Entries) : ITenantState<TenantAudit>
{
    /// <summary>Most actions that are kept.</summary>
    public const int MaxAccepted = 1000;

    /// <summary>Refused requests are bounded apart: any key can cause them, and must not push actions out.</summary>
    public const int MaxRefused = 200;

    /// <inheritdoc/>
    public static string Part => "audit";

    /// <inheritdoc/>
    public static TenantAudit Empty { get; } = new([]);

    /// <summary>Keeps the newest of some entries, which come oldest first.</summary>
    public static TenantAudit Of(IEnumerable<AuditEntry> entries)
    {
        (int accepted, int refused) = (0, 0);
        return new([.. entries.Reverse().Where(IsKept).Reverse()]);

        bool IsKept(AuditEntry entry) => entry.Status < 400 ? ++accepted <= MaxAccepted : ++refused <= MaxRefused;
    }
}

/// <summary>Records an action.</summary>
[GenerateSerializer, Immutable, Alias("AppendAudit")]
internal sealed record AppendAudit(AuditEntry Entry) : ITenantCommand<TenantAudit>
{
    /// <inheritdoc/>
    public TenantChange<TenantAudit> Apply(TenantAudit state, DateTimeOffset now) =>
        new(TenantAudit.Of(state.Entries.Add(Entry)));
}

/// <summary>Adds the entries of a gateway's audit file that are missing.</summary>
[GenerateSerializer, Immutable, Alias("ImportAudit")]
internal sealed record ImportAudit(ImmutableArray<AuditEntry> Entries) : ITenantCommand<TenantAudit>
{
    /// <inheritdoc/>
    public TenantChange<TenantAudit> Apply(TenantAudit state, DateTimeOffset now)
    {
        HashSet<AuditEntry> known = [.. state.Entries];
        TenantAudit merged = TenantAudit.Of(
            state.Entries.Concat(Entries.Where(entry => !known.Contains(entry))).OrderBy(static entry => entry.At));
        return new(merged.Entries.All(known.Contains) ? state : merged);
    }
}
