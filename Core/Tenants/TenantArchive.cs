using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cloud.Tenants;

/// <summary>A copy of a rollup's tenants' state, for a backup or a move.</summary>
internal sealed record TenantArchive(
    TenantArchive.Copy<TenantConfig> Config,
    TenantArchive.Copy<TenantUsage> Usage,
    TenantArchive.Copy<TenantAudit> Audit,
    TenantArchive.Copy<WebhookQueue> Queue,
    ImmutableArray<EventPage> Pages)
{
    /// <summary>The books. Files of earlier releases have none.</summary>
    public Copy<RollupBooks> Books { get; init; } = new(0, RollupBooks.Empty);

    /// <summary>The budgets for gas. Files of earlier releases have none.</summary>
    public Copy<SponsorBook> Sponsor { get; init; } = new(0, SponsorBook.Empty);

    /// <summary>The webhooks, in the place of those of <see cref="Config"/>; null if they are not encrypted.</summary>
    public SealedHooks? SealedHooks { get; init; }

    /// <summary>How files have the tenants' state. A missing or null field is an error, not a default.</summary>
    public static JsonSerializerOptions Json { get; } = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,

        // A stored key can have an infinite rate, which must not keep the others from being saved.
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new JsonStringEnumConverter() },
    };

    /// <summary>The state with which a new rollup begins.</summary>
    public static TenantArchive Of(TenantConfig config) =>
        new(new(1, config), new(0, TenantUsage.Empty), new(0, TenantAudit.Empty), new(0, WebhookQueue.Empty), []);

    /// <summary>Reads a store. Without its backlog a restored webhook that was behind gets <c>reset</c>.</summary>
    public static async Task<TenantArchive> ReadAsync(ITenantStore store, bool withBacklog, CancellationToken token)
    {
        Copy<WebhookQueue> queue = await CopyAsync<WebhookQueue>();
        List<EventPage> pages = [];
        foreach (PageRange range in withBacklog ? queue.State.Pages : [])
        {
            pages.Add((await store.ReadAsync(EventPage.PartOf(range.Index), token)).As<EventPage>());
        }

        return new TenantArchive(
            await CopyAsync<TenantConfig>(),
            await CopyAsync<TenantUsage>(),
            await CopyAsync<TenantAudit>(),
            withBacklog ? queue : queue with { State = queue.State with { Pages = [] } },
            [.. pages])
        {
            Books = await CopyAsync<RollupBooks>(),
            Sponsor = await CopyAsync<SponsorBook>(),
        };

        async Task<Copy<T>> CopyAsync<T>()
            where T : class, ITenantState<T>
        {
            TenantRecord record = await store.ReadAsync(T.Part, token);
            return new Copy<T>(record.Version, record.As<T>());
        }
    }

    /// <summary>Parses a file.</summary>
    /// <exception cref="JsonException">It is damaged.</exception>
    public static TenantArchive Parse(string json) =>
        JsonSerializer.Deserialize<TenantArchive>(json, Json) is
        { Config.State: not null, Usage.State: not null, Audit.State: not null, Queue.State: not null } archive
        && archive.Books.State is not null && archive.Sponsor.State is not null
            ? archive
            : throw new JsonException("A part is missing.");

    /// <summary>How many changes all its parts have had.</summary>
    public long Changes() =>
        Config.Version + Usage.Version + Audit.Version + Queue.Version + Books.Version + Sponsor.Version;

    /// <summary>Puts into a store each part that is newer here. Repeating it changes nothing.</summary>
    public async Task RestoreAsync(ITenantStore store, CancellationToken token)
    {
        if ((await store.ReadAsync(WebhookQueue.Part, token)).Version < Queue.Version)
        {
            foreach (EventPage page in Pages)
            {
                await store.ExecuteAsync(new PutPage(page), token);
            }
        }

        // The keys come last, so that none works without its usage.
        RestorePart[] parts =
            [Sponsor.Restore(), Books.Restore(), Queue.Restore(), Audit.Restore(), Usage.Restore(), Config.Restore()];
        foreach (RestorePart part in parts)
        {
            await store.ExecuteAsync(part, token);
        }
    }

    /// <summary>A part with its version.</summary>
    internal sealed record Copy<T>(long Version, T State)
        where T : class, ITenantState<T>
    {
        /// <summary>The command that puts it back.</summary>
        public RestorePart Restore() => new(T.Part, new TenantRecord(Version, State));
    }
}

/// <summary>Webhooks in AES-256-GCM, under the key of a keystore of version 3.</summary>
internal sealed record SealedHooks(string Keystore, byte[] Nonce, byte[] Text, byte[] Tag);
