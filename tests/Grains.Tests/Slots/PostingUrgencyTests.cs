using Cloud.Grains.Publishing;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Grains.Tests.Slots;

public sealed class PostingUrgencyTests
{
    [Fact]
    public void Urgency_lasts_while_it_is_renewed_and_lapses_when_nobody_asks_any_more()
    {
        FakeTimeProvider time = new();
        PostingUrgency urgency = new(time);
        Assert.False(urgency.IsActive);
        for (int renewal = 0; renewal < 3; renewal++)
        {
            urgency.Renew();
            time.Advance(PostingUrgency.Hold / 2);
            Assert.True(urgency.IsActive);
        }

        time.Advance(PostingUrgency.Hold / 2);
        Assert.False(urgency.IsActive);
    }
}
