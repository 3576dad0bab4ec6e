using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>How far a webhook has come in the queue.</summary>
/// <param name="Position">Number of the last event that is delivered, not wanted, or covered by a reset.</param>
/// <param name="Generation">Counts how often it was enabled again. A report from before that is ignored.</param>
/// <param name="Delivered">Events that the receiver accepted.</param>
/// <param name="Failed">Events that it did not accept in any attempt.</param>
/// <param name="Streak">How many of the last events failed. After one, <c>reset</c> takes its place.</param>
/// <param name="Disabled">Why nothing is posted; null while it works.</param>
/// <param name="LastFailure">What the last failed attempt met with.</param>
/// <param name="Deliveries">The last deliveries, newest first.</param>
[GenerateSerializer, Immutable, Alias("WebhookProgress")]
internal sealed record WebhookProgress(
    long Position,
    int Generation,
    long Delivered,
    long Failed,
    int Streak,
    string? Disabled,
    string? LastFailure,
    ImmutableArray<DeliveryRecord> Deliveries)
{
    /// <summary>Most deliveries that are kept.</summary>
    public const int MaxDeliveries = 20;

    private const int Gone = 410;

    /// <summary>A new webhook, which gets the events after a number.</summary>
    public static WebhookProgress From(long position) => new(position, 0, 0, 0, 0, null, null, []);

    /// <summary>After an attempt. The position moves only by a delivery, so that no gap is silent.</summary>
    /// <param name="number">The event's number.</param>
    /// <param name="attempt">The attempt.</param>
    /// <param name="maxAttempts">Attempts for one event.</param>
    /// <param name="maxFailures">Failed events in a row that disable the webhook.</param>
    public WebhookProgress After(long number, DeliveryRecord attempt, int maxAttempts, int maxFailures)
    {
        IEnumerable<DeliveryRecord> earlier = Deliveries.Where(delivery => delivery.EventId != attempt.EventId);
        WebhookProgress next = this with
        {
            Deliveries = [attempt, .. earlier.Take(MaxDeliveries - 1)],
            LastFailure = attempt.Failure ?? LastFailure,
        };
        if (attempt.Delivered)
        {
            return next with { Position = number, Delivered = Delivered + 1, Streak = 0 };
        }

        if (attempt.Status != Gone && attempt.Attempts < maxAttempts)
        {
            return next;
        }

        // The reset is always tried, or one event that the receiver never takes would stop the webhook for good.
        string? disabled = attempt.Status == Gone ? "the receiver answered 410 Gone"
            : Streak + 1 < Math.Max(2, maxFailures) ? null
            : FormattableString.Invariant($"{Streak + 1} events in a row could not be delivered");
        return next with { Failed = Failed + 1, Streak = Streak + 1, Disabled = disabled };
    }
}

/// <summary>The last attempt to post an event.</summary>
/// <param name="At">When.</param>
/// <param name="EventId">The event's id.</param>
/// <param name="Event">The event's name.</param>
/// <param name="Status">The HTTP status; null without a response.</param>
/// <param name="Attempts">Attempts so far, from 1.</param>
/// <param name="Delivered">Whether the receiver accepted it.</param>
/// <param name="Failure">Why not.</param>
[GenerateSerializer, Immutable, Alias("DeliveryRecord")]
internal sealed record DeliveryRecord(
    DateTimeOffset At, string EventId, string Event, int? Status, int Attempts, bool Delivered, string? Failure);
