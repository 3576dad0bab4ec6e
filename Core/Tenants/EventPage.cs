using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>Undelivered events that have left the queue's own state, so that a backlog is written once.</summary>
/// <param name="Term">The lease under which it was written.</param>
/// <param name="Index">Counts all pages. They take turns in <see cref="MaxPages"/> parts.</param>
/// <param name="Events">In order.</param>
[GenerateSerializer, Immutable, Alias("EventPage")]
internal sealed record EventPage(long Term, long Index, ImmutableArray<QueuedEvent> Events) : ITenantState<EventPage>
{
    /// <summary>Characters of events from which a page is full.</summary>
    public const int FullSize = 64 << 10;

    /// <summary>Most pages: 16 MiB of events. Beyond that the oldest page is dropped.</summary>
    public const int MaxPages = 256;

    /// <inheritdoc/>
    public static string Part => "page";

    /// <inheritdoc/>
    public static EventPage Empty { get; } = new(0, -1, []);

    /// <summary>The part that holds the page with an index.</summary>
    public static string PartOf(long index) => FormattableString.Invariant($"{Part}-{index % MaxPages}");
}

/// <summary>Which events a page holds.</summary>
[GenerateSerializer, Immutable, Alias("PageRange")]
internal sealed record PageRange(long Index, long First, long Last);

/// <summary>Stores a page, unless its part has a newer one.</summary>
[GenerateSerializer, Immutable, Alias("PutPage")]
internal sealed record PutPage(EventPage Page) : ITenantCommand<EventPage>
{
    /// <inheritdoc/>
    public string Part => EventPage.PartOf(Page.Index);

    /// <inheritdoc/>
    public TenantChange<EventPage> Apply(EventPage state, DateTimeOffset now) =>
        new((Page.Term, Page.Index).CompareTo((state.Term, state.Index)) >= 0 ? Page : state);
}
