namespace Cloud.Simulation.Tests.Contracts;

[Trait("Category", "Simulation")]
public sealed class ActivationContracts(OrleansCluster orleans) : ContractTest(orleans)
{
    [Theory]
    [MemberData(nameof(Both))]
    public Task A_request_that_comes_while_its_activation_ends_is_answered_by_the_next_one(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Task leaving = world.Grain<ILifeGrain>().Leave("request");
        await world.Stage.Until("request begins");
        Task<int>[] waiting = [.. Enumerable.Range(0, 5).Select(_ => world.Grain<ILifeGrain>().Count())];
        await world.Settle();
        world.Stage.Pass("request may end");
        await leaving;
        await world.Stage.Until("end begins");
        await world.Settle();
        Assert.Equal(["activated", "request begins", "request ends", "end begins"], world.Stage.Notes);
        world.Stage.Pass("end may end");
        Assert.Equal([1, 2, 3, 4, 5], (await Task.WhenAll(waiting)).Order());
        Assert.Equal(["end ends", "activated"], world.Stage.Notes.TakeLast(2));
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_failing_activation_fails_the_call_with_its_exception_and_a_later_call_tries_again(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        world.Stage.Pass("activation fails");
        InvalidOperationException exception = await Assert.ThrowsAsync<InvalidOperationException>(() => world.Grain<ILifeGrain>().Count());
        Assert.Equal("The activation fails.", exception.Message);
        world.Stage.Pass("activation succeeds");
        Assert.Equal(1, await world.Grain<ILifeGrain>().Count());
    });
}

internal interface ILifeGrain : IGrainWithStringKey
{
    Task<int> Count();

    Task Leave(string name);
}

internal sealed class LifeGrain : Grain, ILifeGrain
{
    private int _count;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (Stage.Of(this).Passed("activation fails") && !Stage.Of(this).Passed("activation succeeds"))
        {
            throw new InvalidOperationException("The activation fails.");
        }

        Stage.Of(this).Note("activated");
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => TurnGrain.Work(this, "end");

    public Task<int> Count() => Task.FromResult(++_count);

    public Task Leave(string name)
    {
        DeactivateOnIdle();
        return TurnGrain.Work(this, name);
    }
}
