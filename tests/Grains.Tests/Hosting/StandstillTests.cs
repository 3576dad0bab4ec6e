using Cloud.Consensus.Cluster;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Grains.Tests.Hosting;

public sealed class StandstillTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly Queue<Func<bool>> _answers = [];

    [Fact]
    public async Task Who_never_stood_still_asks_nobody()
    {
        Standstill standstill = Open();
        for (int beat = 0; beat < 50; beat++)
        {
            _clock.Advance(TimeSpan.FromMilliseconds(900));
            Assert.True(await standstill.MayActAsync());
        }
    }

    [Fact]
    public async Task Who_stood_still_acts_again_once_the_cluster_says_that_it_still_counts()
    {
        Standstill standstill = Open();
        _answers.Enqueue(static () => true);
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.True(await standstill.MayActAsync());
        Assert.Empty(_answers);
        Assert.True(await standstill.MayActAsync());
    }

    [Fact]
    public async Task Who_was_declared_dead_never_acts_again()
    {
        Standstill standstill = Open();
        _answers.Enqueue(static () => false);
        _clock.Advance(TimeSpan.FromSeconds(10));
        for (int beat = 0; beat < 3; beat++)
        {
            Assert.False(await standstill.MayActAsync());
        }
    }

    [Fact]
    public async Task Where_nobody_can_tell_it_does_not_act_and_asks_again()
    {
        Standstill standstill = Open();
        _answers.Enqueue(static () => throw new IOException("The database is away."));
        _answers.Enqueue(static () => true);
        _clock.Advance(TimeSpan.FromSeconds(10));
        Assert.False(await standstill.MayActAsync());
        Assert.True(await standstill.MayActAsync());
    }

    private Standstill Open() => new(TimeSpan.FromSeconds(1), _clock, () => Task.FromResult(_answers.Dequeue()()));
}
