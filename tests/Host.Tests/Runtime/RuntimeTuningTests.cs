using Cloud.Silo;
using Cloud.Silo.Runtime;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Host.Tests.Runtime;

public sealed class RuntimeTuningTests
{
    private const long MiB = 1 << 20;

    private readonly Heap _heap = new();
    private readonly FakeTimeProvider _time = new();
    private readonly GcSchedule _schedule;

    public RuntimeTuningTests() => _schedule = new GcSchedule(new RuntimeOptions(), _heap, _time);

    [Fact]
    public void The_young_generations_are_collected_only_after_4_MiB_of_allocation()
    {
        Tick(allocatedMiB: 3);
        Assert.Equal(0, _heap.Young);
        Tick(allocatedMiB: 1);
        Tick(allocatedMiB: 3);
        Assert.Equal(1, _heap.Young);
    }

    [Theory]
    [InlineData(100, 163, 8, 0)]
    [InlineData(100, 164, 8, 1)]
    [InlineData(400, 499, 8, 0)]
    [InlineData(400, 500, 8, 1)]
    [InlineData(400, 900, 7, 0)]
    public void A_heap_that_grew_by_a_quarter_and_64_MiB_is_collected_after_8_s(
        long left, long used, int seconds, int collections)
    {
        (_heap.LastFull, _heap.UsedBytes) = (new CollectedHeap(1, left * MiB), used * MiB);
        Tick(seconds: seconds);
        Assert.Equal(collections, _heap.Full);
    }

    [Fact]
    public void A_full_collection_is_not_requested_again_while_it_runs()
    {
        _heap.UsedBytes = 200 * MiB;
        Tick();
        Tick();
        Assert.Equal(1, _heap.Full);
        _heap.LastFull = new CollectedHeap(7, 150 * MiB);
        Tick();
        Assert.Equal(1, _heap.Full);
        _heap.UsedBytes = 300 * MiB;
        Tick();
        Assert.Equal(2, _heap.Full);
    }

    [Fact]
    public async Task The_service_collects_unless_it_is_switched_off()
    {
        _heap.AllocatedBytes = 100 * MiB;
        Assert.Null(Start("Enabled", "false"));
        using RuntimeTuning? tuning = Start("YoungInterval", "10ms");
        await _heap.Collected.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        Assert.Equal(1, _heap.Young);
    }

    [Fact]
    public async Task The_service_goes_on_after_a_collection_that_fails()
    {
        (_heap.AllocatedBytes, _heap.FailsOnce) = (100 * MiB, true);
        using RuntimeTuning? tuning = Start("YoungInterval", "10ms");
        await _heap.Collected.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
    }

    [Theory]
    [InlineData("YoungInterval", "1ms")]
    [InlineData("YoungThresholdMiB", "0")]
    [InlineData("FullInterval", "0s")]
    [InlineData("Enabled", "maybe")]
    public void A_wrong_setting_is_rejected_by_name(string name, string value) => Assert.StartsWith(
        $"Silo:Runtime:{name} ",
        Assert.Throws<RollupStartException>(() => Start(name, value)).What,
        StringComparison.Ordinal);

    private RuntimeTuning? Start(string name, string value) => RuntimeTuning.Start(
        new ConfigurationBuilder().AddInMemoryCollection([new($"Silo:Runtime:{name}", value)]).Build(),
        _heap,
        TimeProvider.System);

    private void Tick(long allocatedMiB = 4, int seconds = 8)
    {
        _heap.AllocatedBytes += allocatedMiB * MiB;
        _time.Advance(TimeSpan.FromSeconds(seconds));
        _schedule.Tick();
    }

    private sealed class Heap : IManagedHeap
    {
        public long AllocatedBytes { get; set; }

        public long UsedBytes { get; set; }

        public CollectedHeap LastFull { get; set; }

        public int Young { get; private set; }

        public int Full { get; private set; }

        public TaskCompletionSource Collected { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool FailsOnce { get; set; }

        public void CollectYoung()
        {
            if (FailsOnce)
            {
                (AllocatedBytes, FailsOnce) = (2 * AllocatedBytes, false);
                throw new InvalidOperationException("planted");
            }

            Young++;
            Collected.TrySetResult();
        }

        public void BeginFull() => Full++;
    }
}
