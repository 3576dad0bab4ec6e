using Cloud.Duties;
using Cloud.Gateway.Webhooks;
using Cloud.Tenants;

namespace Cloud.Gateway.Tests.Webhooks;

public sealed class WebhookOutageTests
{
    [Fact]
    public void By_default_a_night_without_the_receiver_loses_no_event_and_three_days_disable_nothing()
    {
        WebhookOptions options = new();
        WebhookProgress progress = WebhookProgress.From(0);
        TimeSpan outage = default;
        for (int attempt = 1; progress.Disabled is null; attempt = (attempt % options.MaxAttempts) + 1)
        {
            DeliveryRecord refused = new(default, "id", "slot", 502, attempt, false, "Bad Gateway");
            progress = progress.After(progress.Position + 1, refused, options.MaxAttempts, options.MaxFailures);
            Assert.True(progress.Failed == 0 || outage > TimeSpan.FromHours(16), $"An event is lost after {outage}.");

            // The jitter takes at most half.
            outage += Backoff.After(attempt, options.FirstDelay, options.LongestDelay) / 2;
        }

        Assert.InRange(outage.TotalDays, 3, 7);
    }
}
