namespace Cloud.Simulation.Tests.Contracts;

[Trait("Category", "Simulation")]
public sealed class TimerContracts(ClockCluster orleans) : ContractTest(orleans), IClassFixture<ClockCluster>
{
    [Theory]
    [MemberData(nameof(Both))]
    public Task A_one_shot_timer_ticks_once_when_it_is_due(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        await world.Grain<ITimerGrain>().Start(1_000, -1, interleave: true);
        await world.Advance(900);
        Assert.Empty(world.Stage.Notes);
        await world.Advance(100);
        await world.Stage.Until("tick 1 begins");
        world.Stage.Pass("tick 1 may end");
        await FirstTickEnds(world);
        await world.Advance(10_000);
        Assert.Equal(["tick 1 begins"], world.Stage.Notes);
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task The_period_counts_from_the_end_of_the_callback_also_where_that_throws(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        await world.Grain<ITimerGrain>().Start(1_000, 1_000, interleave: true);
        await world.Advance(1_000);
        await world.Stage.Until("tick 1 begins");
        await world.Advance(500);
        world.Stage.Pass("tick 1 throws");
        world.Stage.Pass("tick 1 may end");
        await FirstTickEnds(world);
        await world.Advance(900);
        Assert.False(world.Stage.Passed("tick 2 begins"));
        await world.Advance(200);
        await world.Stage.Until("tick 2 begins");
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_tick_waits_for_the_request_in_progress_unless_it_interleaves(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        await world.Grain<ITimerGrain>().Start(1_000, -1, interleave: false);
        await world.Grain<ITimerGrain>("interleaving").Start(1_000, -1, interleave: true);
        Task[] requests = [world.Grain<ITimerGrain>().Work("request"), world.Grain<ITimerGrain>("interleaving").Work("request")];
        Stage other = Stage.At($"{world.Key}interleaving");
        await world.Stage.Until("request begins");
        await other.Until("request begins");
        await world.Advance(1_000);
        await other.Until("tick 1 begins");
        Assert.Equal(["request begins"], world.Stage.Notes);
        world.Stage.Pass("request may end");
        other.Pass("request may end");
        await Task.WhenAll(requests);
        Assert.Equal(["request begins", "request ends", "tick 1 begins"], await world.Stage.UntilNotes(3));
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_change_within_the_callback_counts_from_its_end(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        await world.Grain<ITimerGrain>().Start(1_000, 10_000, interleave: true);
        await world.Advance(1_000);
        await world.Stage.Until("tick 1 begins");
        await world.Grain<ITimerGrain>().Change(300, -1);
        await world.Advance(1_000);
        Assert.False(world.Stage.Passed("tick 2 begins"));
        world.Stage.Pass("tick 1 may end");
        await FirstTickEnds(world);
        await world.Advance(200);
        Assert.False(world.Stage.Passed("tick 2 begins"));
        await world.Advance(200);
        await world.Stage.Until("tick 2 begins");
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_disposed_timer_tells_its_callback_and_ticks_no_more(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        await world.Grain<ITimerGrain>().Start(1_000, 1_000, interleave: true);
        await world.Advance(1_000);
        await world.Stage.Until("tick 1 begins");
        await world.Grain<ITimerGrain>().Stop();
        await world.Stage.Until("tick 1 cancelled");
        world.Stage.Pass("tick 1 may end");
        await FirstTickEnds(world);
        await world.Advance(10_000);
        Assert.False(world.Stage.Passed("tick 2 begins"));
    });

    /// <summary>The next tick is set at the end of the callback's turn: a later one must have come before time goes on.</summary>
    private static async Task FirstTickEnds(ContractWorld world)
    {
        await world.Stage.Until("tick 1 ends");
        await world.Grain<ITimerGrain>().Rest();
    }
}

internal interface ITimerGrain : IGrainWithStringKey
{
    Task Start(int due, int period, bool interleave);

    Task Change(int due, int period);

    Task Stop();

    Task Work(string name);

    Task Rest();
}

internal sealed class TimerGrain : Grain, ITimerGrain
{
    private IGrainTimer? _timer;
    private int _ticks;

    public Task Start(int due, int period, bool interleave)
    {
        _timer = this.RegisterGrainTimer(Tick, new GrainTimerCreationOptions(TimeSpan.FromMilliseconds(due), TimeSpan.FromMilliseconds(period)) { Interleave = interleave });
        return Task.CompletedTask;
    }

    public Task Change(int due, int period)
    {
        _timer!.Change(TimeSpan.FromMilliseconds(due), TimeSpan.FromMilliseconds(period));
        return Task.CompletedTask;
    }

    public Task Stop()
    {
        _timer!.Dispose();
        return Task.CompletedTask;
    }

    public Task Work(string name) => TurnGrain.Work(this, name);

    public Task Rest() => Task.CompletedTask;

    private async Task Tick(CancellationToken cancellationToken)
    {
        Stage stage = Stage.Of(this);
        string name = $"tick {++_ticks}";
        using CancellationTokenRegistration registration = cancellationToken.Register(() => stage.Pass($"{name} cancelled"));
        stage.Note($"{name} begins");
        stage.Pass($"{name} begins");
        await stage.Until($"{name} may end");
        stage.Pass($"{name} ends");
        if (stage.Passed($"{name} throws"))
        {
            throw new InvalidOperationException("The callback fails.");
        }
    }
}
