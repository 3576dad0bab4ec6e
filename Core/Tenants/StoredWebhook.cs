using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>A webhook.</summary>
/// <param name="Id">Its name.</param>
/// <param name="Url">Where events are posted.</param>
/// <param name="Secret">Key of the signatures. Signing needs it in the clear; no route shows it again.</param>
/// <param name="Types">Names of the wanted events; empty for all but transactions.</param>
/// <param name="Owner">Name of the API key that created it; null where it comes from the configuration.</param>
/// <param name="CreatedAt">When.</param>
[GenerateSerializer, Immutable, Alias("StoredWebhook")]
internal sealed record StoredWebhook(
    string Id, string Url, string Secret, ImmutableArray<string> Types, string? Owner, DateTimeOffset CreatedAt)
{
    /// <summary>Tells it from an earlier webhook of the same name.</summary>
    public string Instance() => FormattableString.Invariant($"{Id}@{CreatedAt.UtcTicks}");
}
