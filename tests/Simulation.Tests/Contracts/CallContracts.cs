namespace Cloud.Simulation.Tests.Contracts;

[Trait("Category", "Simulation")]
public sealed class CallContracts(OrleansCluster orleans) : ContractTest(orleans)
{
    [Theory]
    [MemberData(nameof(Both))]
    public Task An_exception_reaches_the_caller_with_its_type_and_message(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        InvalidOperationException exception = await Assert.ThrowsAsync<InvalidOperationException>(() => world.Grain<ICallGrain>().Fail("It is so."));
        Assert.Equal("It is so.", exception.Message);
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task Mutable_arguments_and_results_are_copies(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        List<int> mine = [1];
        List<int> got = await world.Grain<ICallGrain>().Keep(mine);
        mine.Add(2);
        got.Add(3);
        Assert.Equal([1], await world.Grain<ICallGrain>().Kept());
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_call_that_outlives_its_time_fails_and_the_callee_finishes(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        await Assert.ThrowsAsync<TimeoutException>(() => world.Grain<ICallGrain>().Work("late"));
        world.Stage.Pass("late may end");
        Assert.Equal(["late begins", "late ends"], await world.Stage.UntilNotes(2));
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_request_whose_caller_has_given_up_before_its_turn_is_not_run(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Task held = world.Grain<ICallGrain>().Work("held");
        await world.Stage.Until("held begins");
        Task waiting = world.Grain<ICallGrain>().Work("waiting");
        await Assert.ThrowsAsync<TimeoutException>(() => held);
        await Assert.ThrowsAsync<TimeoutException>(() => waiting);
        world.Stage.Pass("held may end");
        world.Stage.Pass("later may end");
        await world.Grain<ICallGrain>().Work("later");
        Assert.Equal(["held begins", "held ends", "later begins", "later ends"], world.Stage.Notes);
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task Cancelling_ends_the_call_and_reaches_the_callee(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        using CancellationTokenSource source = new();
        Task call = world.Grain<ICallGrain>().WaitForCancellation(source.Token);
        await world.Stage.Until("waiting");
        source.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal(["cancelled"], await world.Stage.UntilNotes(1));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => world.Grain<ICallGrain>().WaitForCancellation(source.Token));
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task An_object_outside_grains_answers_one_request_at_a_time(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Listener listener = new(world.Stage);
        IListener reference = world.Reference<IListener>(listener);
        Task first = world.Grain<ICallGrain>("a").Tell(reference, "first");
        await world.Stage.Until("first begins");
        Task second = world.Grain<ICallGrain>("b").Tell(reference, "second");
        await world.Settle();
        world.Stage.Pass("second may end");
        world.Stage.Pass("first may end");
        await Task.WhenAll(first, second);
        Assert.Equal(["first begins", "first ends", "second begins", "second ends"], world.Stage.Notes);
        GC.KeepAlive(listener);
    });

    private sealed class Listener(Stage stage) : IListener
    {
        public async Task Hear(string name)
        {
            stage.Note($"{name} begins");
            stage.Pass($"{name} begins");
            await stage.Until($"{name} may end");
            stage.Note($"{name} ends");
        }
    }
}

internal interface IListener : IGrainObserver
{
    Task Hear(string name);
}

internal interface ICallGrain : IGrainWithStringKey
{
    Task Fail(string message);

    Task<List<int>> Keep(List<int> values);

    Task<List<int>> Kept();

    [ResponseTimeout("00:00:01")]
    Task Work(string name);

    Task WaitForCancellation(CancellationToken cancellationToken);

    Task Tell(IListener listener, string name);
}

internal sealed class CallGrain : Grain, ICallGrain
{
    private List<int> _kept = [];

    public Task Fail(string message) => throw new InvalidOperationException(message);

    public Task<List<int>> Keep(List<int> values) => Task.FromResult(_kept = values);

    public Task<List<int>> Kept() => Task.FromResult(_kept);

    public Task Work(string name) => TurnGrain.Work(this, name);

    public async Task WaitForCancellation(CancellationToken cancellationToken)
    {
        TaskCompletionSource cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using (cancellationToken.Register(cancelled.SetResult))
        {
            Stage.Of(this).Pass("waiting");
            await cancelled.Task;
            Stage.Of(this).Note("cancelled");
        }
    }

    public Task Tell(IListener listener, string name) => listener.Hear(name);
}
