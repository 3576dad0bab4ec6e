using Orleans.Concurrency;

namespace Cloud.Simulation.Tests.Contracts;

[Trait("Category", "Simulation")]
public sealed class TurnContracts(OrleansCluster orleans) : ContractTest(orleans)
{
    [Theory]
    [MemberData(nameof(Both))]
    public Task A_request_holds_the_grain_over_its_awaits(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Task first = world.Grain<ITurnGrain>().Write("first");
        await world.Stage.Until("first begins");
        Task second = world.Grain<ITurnGrain>().Write("second");
        await world.Settle();
        world.Stage.Pass("second may end");
        Assert.Equal(["first begins"], world.Stage.Notes);
        world.Stage.Pass("first may end");
        await Task.WhenAll(first, second);
        Assert.Equal(["first begins", "first ends", "second begins", "second ends"], world.Stage.Notes);
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task An_always_interleaving_request_enters_while_an_ordinary_one_awaits(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Task held = world.Grain<ITurnGrain>().Write("write");
        await world.Stage.Until("write begins");
        world.Stage.Pass("glance may end");
        await world.Grain<ITurnGrain>().Glance("glance");
        world.Stage.Pass("write may end");
        await held;
        Assert.Equal(["write begins", "glance begins", "glance ends", "write ends"], world.Stage.Notes);
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task An_ordinary_request_enters_while_an_always_interleaving_one_awaits(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Task held = world.Grain<ITurnGrain>().Glance("glance");
        await world.Stage.Until("glance begins");
        world.Stage.Pass("write may end");
        await world.Grain<ITurnGrain>().Write("write");
        world.Stage.Pass("glance may end");
        await held;
        Assert.Equal(["glance begins", "write begins", "write ends", "glance ends"], world.Stage.Notes);
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task Read_only_requests_interleave_with_each_other_and_not_with_others(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Task first = world.Grain<ITurnGrain>().Read("first");
        await world.Stage.Until("first begins");
        Task second = world.Grain<ITurnGrain>().Read("second");
        await world.Stage.Until("second begins");
        Task write = world.Grain<ITurnGrain>().Write("write");
        await world.Settle();
        Task third = world.Grain<ITurnGrain>().Read("third");
        world.Stage.Pass("write may end");
        world.Stage.Pass("third may end");
        await third;
        Assert.Equal(["first begins", "second begins", "third begins", "third ends"], world.Stage.Notes);
        world.Stage.Pass("second may end");
        await second;
        await world.Settle();
        world.Stage.Pass("first may end");
        await Task.WhenAll(first, write);
        Assert.Equal(["second ends", "first ends", "write begins", "write ends"], world.Stage.Notes.TakeLast(4));
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_read_only_request_waits_for_a_writing_one(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Task write = world.Grain<ITurnGrain>().Write("write");
        await world.Stage.Until("write begins");
        world.Stage.Pass("read may end");
        Task read = world.Grain<ITurnGrain>().Read("read");
        await world.Settle();
        world.Stage.Pass("write may end");
        await Task.WhenAll(write, read);
        Assert.Equal(["write begins", "write ends", "read begins", "read ends"], world.Stage.Notes);
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_reentrant_grain_takes_any_request_while_others_await(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Task first = world.Grain<IReentrantGrain>().Write("first");
        await world.Stage.Until("first begins");
        world.Stage.Pass("second may end");
        await world.Grain<IReentrantGrain>().Write("second");
        world.Stage.Pass("first may end");
        await first;
        Assert.Equal(["first begins", "second begins", "second ends", "first ends"], world.Stage.Notes);
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_one_way_request_answers_at_once_hides_its_failure_and_holds_the_grain(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        await world.Grain<ITurnGrain>().Tell("one way");
        await world.Stage.Until("one way begins");
        world.Stage.Pass("write may end");
        Task write = world.Grain<ITurnGrain>().Write("write");
        await world.Settle();
        Assert.Equal(["one way begins"], world.Stage.Notes);
        world.Stage.Pass("one way may end");
        await write;
        Assert.Equal(["one way begins", "one way ends", "write begins", "write ends"], world.Stage.Notes);
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task Work_that_nobody_awaits_goes_on_in_turns_of_the_grain_after_the_reply(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        await world.Grain<ITurnGrain>().LeaveBehind();
        Assert.Empty(world.Stage.Notes);
        world.Stage.Pass("go on");
        Assert.Equal(["in a turn of the grain", "in another"], await world.Stage.UntilNotes(2));
    });
}

internal interface ITurnGrain : IGrainWithStringKey
{
    Task Write(string name);

    [ReadOnly]
    Task Read(string name);

    [AlwaysInterleave]
    Task Glance(string name);

    [AlwaysInterleave]
    Task Peek();

    [OneWay]
    Task Tell(string name);

    Task LeaveBehind();
}

internal sealed class TurnGrain : Grain, ITurnGrain
{
    public Task Write(string name) => Work(this, name);

    public Task Read(string name) => Work(this, name);

    public Task Glance(string name) => Work(this, name);

    public Task Peek() => Task.CompletedTask;

    public async Task Tell(string name)
    {
        await Work(this, name);
        throw new InvalidOperationException("Nobody hears this.");
    }

    public Task LeaveBehind()
    {
        TaskScheduler turns = TaskScheduler.Current;
        _ = Later();
        return Task.CompletedTask;

        async Task Later()
        {
            await Stage.Of(this).Until("go on");
            Stage.Of(this).Note(TaskScheduler.Current == turns ? "in a turn of the grain" : "elsewhere");
            await Task.Factory.StartNew(() => Stage.Of(this).Note(TaskScheduler.Current == turns ? "in another" : "elsewhere"), CancellationToken.None, TaskCreationOptions.None, turns);
        }
    }

    /// <summary>Notes its begin and its end, and waits in between.</summary>
    internal static async Task Work(IAddressable grain, string name)
    {
        Stage stage = Stage.Of(grain);
        stage.Note($"{name} begins");
        stage.Pass($"{name} begins");
        await stage.Until($"{name} may end");
        stage.Note($"{name} ends");
    }
}

internal interface IReentrantGrain : IGrainWithStringKey
{
    Task Write(string name);
}

[Reentrant]
internal sealed class ReentrantGrain : Grain, IReentrantGrain
{
    public Task Write(string name) => TurnGrain.Work(this, name);
}
