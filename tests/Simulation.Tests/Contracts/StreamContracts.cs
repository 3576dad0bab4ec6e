using Orleans.Streams;

namespace Cloud.Simulation.Tests.Contracts;

[Trait("Category", "Simulation")]
public sealed class StreamContracts(OrleansCluster orleans) : ContractTest(orleans)
{
    [Theory]
    [MemberData(nameof(Both))]
    public Task Events_of_one_producer_reach_every_subscriber_in_order_from_its_subscription_on(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        await world.Grain<IStreamGrain>("a").Subscribe(world.Key);
        await world.Grain<IStreamGrain>("b").Subscribe(world.Key);
        await world.Grain<IStreamGrain>().Produce(world.Key, 0, 20);
        string[] expected = [.. Enumerable.Range(0, 20).Select(number => $"{number}")];
        Assert.Equal(expected, await Stage.At($"{world.Key}a").UntilNotes(20));
        Assert.Equal(expected, await Stage.At($"{world.Key}b").UntilNotes(20));
        await world.Grain<IStreamGrain>("c").Subscribe(world.Key);
        await world.Grain<IStreamGrain>().Produce(world.Key, 20, 1);
        Assert.Equal(["20"], await Stage.At($"{world.Key}c").UntilNotes(1));
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task An_event_whose_consumer_threw_comes_again_before_the_next(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Stage stage = Stage.At($"{world.Key}a");
        stage.Pass("throw");
        await world.Grain<IStreamGrain>("a").Subscribe(world.Key);
        await world.Grain<IStreamGrain>().Produce(world.Key, 0, 2);
        Assert.Equal(["threw", "0", "1"], await stage.UntilNotes(3));
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task Producing_does_not_wait_for_the_consumer_and_who_unsubscribed_gets_no_more(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Stage stage = Stage.At($"{world.Key}a");
        await world.Grain<IStreamGrain>("a").Subscribe(world.Key);
        await world.Grain<IStreamGrain>("b").Subscribe(world.Key);

        // With the first event Orleans greets the subscribers one after the other, and a busy one keeps those after it waiting.
        await world.Grain<IStreamGrain>().Produce(world.Key, 0, 1);
        await stage.UntilNotes(1);
        Task held = world.Grain<IStreamGrain>("a").Work("request");
        await stage.Until("request begins");
        await world.Grain<IStreamGrain>().Produce(world.Key, 1, 1);
        Assert.Equal(["0", "1"], await Stage.At($"{world.Key}b").UntilNotes(2));
        stage.Pass("request may end");
        await held;
        Assert.Equal(["0", "request begins", "request ends", "1"], await stage.UntilNotes(4));
        await world.Grain<IStreamGrain>("a").Unsubscribe();
        await world.Grain<IStreamGrain>().Produce(world.Key, 2, 1);
        Assert.Equal(["0", "1", "2"], await Stage.At($"{world.Key}b").UntilNotes(3));
        await world.Settle();
        Assert.Equal(4, stage.Notes.Count);
    });
}

internal interface IStreamGrain : IGrainWithStringKey
{
    Task Produce(string stream, int first, int count);

    Task Subscribe(string stream);

    Task Unsubscribe();

    Task Work(string name);
}

internal sealed class StreamGrain : Grain, IStreamGrain
{
    private StreamSubscriptionHandle<int>? _subscription;

    public async Task Produce(string stream, int first, int count)
    {
        for (int i = 0; i < count; i++)
        {
            await Numbers(stream).OnNextAsync(first + i);
        }
    }

    public async Task Subscribe(string stream) => _subscription = await Numbers(stream).SubscribeAsync((number, _) =>
    {
        Stage stage = Stage.Of(this);
        if (stage.Passed("throw") && stage.Notes.Count == 0)
        {
            stage.Note("threw");
            throw new InvalidOperationException("The consumer fails.");
        }

        stage.Note($"{number}");
        return Task.CompletedTask;
    });

    public Task Unsubscribe() => _subscription!.UnsubscribeAsync();

    public Task Work(string name) => TurnGrain.Work(this, name);

    private IAsyncStream<int> Numbers(string stream) => this.GetStreamProvider(ContractWorld.Streams).GetStream<int>("numbers", stream);
}
