using Cloud.Gateway.Status;
using Cloud.Gateway.Webhooks;
using Cloud.Tenants;

namespace Cloud.Gateway.Tests.Webhooks;

/// <summary>What a gateway sends when it takes the webhook lease over. An event is written as SLOT:STATE.</summary>
public sealed class EventBacklogTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("1:a 2:a", "1:a 2:a 3:a", "", "3:a")]
    [InlineData("2:a", "1:a 2:a", "", "1:a")]
    [InlineData("1:a 1:c", "1:a 1:b 1:c 1:d", "", "1:d")]
    [InlineData("1:a 2:a 3:a", "1:a", "2:a 3:a 4:a", "4:a")]
    [InlineData("1:a", "1:a 1:b 1:a", "", "1:b 1:a")]
    [InlineData("1:a", "", "1:b 1:a", "1:b 1:a")]
    public void It_sends_what_is_missing_and_no_state_that_is_overtaken(
        string queued, string seenBefore, string seenAfter, string sent)
    {
        EventBacklog backlog = new();
        Events(seenBefore).ForEach(logged => backlog.Add(logged, Now));
        WebhookQueue queue = WebhookQueue.Empty with { Through = Now, Recent = [.. Events(queued).Select(HashOf)] };
        backlog.TakeOver(queue, Now, since: Now);
        Events(seenAfter).ForEach(logged => backlog.Add(logged, Now));

        Assert.Equal(Events(sent).Select(HashOf), backlog.Take().Select(seen => HashOf(seen.Event)));
    }

    [Fact]
    public void Events_from_before_the_recent_identities_are_not_sent_again()
    {
        List<LoggedEvent> events = Events(string.Join(' ', Enumerable.Range(1, 5000).Select(slot => $"{slot}:a")));
        EventBacklog backlog = new();
        events.ForEach(logged => backlog.Add(logged, Now));
        IEnumerable<long> recent = events.SkipLast(3).TakeLast(WebhookQueue.MaxRecent).Select(HashOf);
        backlog.TakeOver(WebhookQueue.Empty with { Through = Now, Recent = [.. recent] }, Now, since: Now);

        Assert.Equal(events.TakeLast(3), backlog.Take().Select(seen => seen.Event));
    }

    private static long HashOf(LoggedEvent logged) => EventIdentity.Of(logged).Hash;

    private static List<LoggedEvent> Events(string text) =>
    [
        .. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(one => one.Split(':'))
            .Select(parts => new LoggedEvent(1, EventNames.Chunk, new { slot = parts[0], state = parts[1] })),
    ];
}
