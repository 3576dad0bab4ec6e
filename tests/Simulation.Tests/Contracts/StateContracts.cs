using Orleans.Storage;

namespace Cloud.Simulation.Tests.Contracts;

[Trait("Category", "Simulation")]
public sealed class StateContracts(OrleansCluster orleans) : ContractTest(orleans)
{
    [Theory]
    [MemberData(nameof(Both))]
    public Task Written_state_is_there_in_the_next_activation_and_cleared_state_is_not(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        Assert.Equal((0, false, false), await world.Grain<IStateGrain>().View());
        await world.Grain<IStateGrain>().Write(7);
        await world.Grain<IStateGrain>().Leave(unwritten: 8);
        Assert.Equal((7, true, true), await world.Grain<IStateGrain>().View());
        await world.Grain<IStateGrain>().Clear();
        Assert.Equal((0, false), ((int, bool))await world.Grain<IStateGrain>().ValueAndExists());
        await world.Grain<IStateGrain>().Write(9);
        await world.Grain<IStateGrain>().Leave(unwritten: 0);
        Assert.Equal((9, true, true), await world.Grain<IStateGrain>().View());
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_write_over_a_newer_record_can_be_caught_and_read_again(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        int activations = await world.Grain<IStateGrain>().Activations();
        Assert.Equal("conflict over 1", await world.Grain<IStateGrain>().CatchConflict());
        Assert.Equal((1, true, true), await world.Grain<IStateGrain>().View());
        Assert.Equal(activations, await world.Grain<IStateGrain>().Activations());
    });

    [Theory]
    [MemberData(nameof(Both))]
    public Task A_conflict_that_escapes_ends_the_activation_where_it_arose_and_no_other(GrainRuntimeKind runtime) => Holds(runtime, async world =>
    {
        IStateGrain caller = world.Grain<IStateGrain>("caller");
        Assert.Equal(1, await caller.Activations());
        Assert.Equal(1, await world.Grain<IStateGrain>().Activations());
        await Assert.ThrowsAnyAsync<InconsistentStateException>(() => caller.MakeConflictOf(world.Grain<IStateGrain>()));
        Assert.Equal(2, await world.Grain<IStateGrain>().Activations());
        Assert.Equal(1, await caller.Activations());
    });
}

[GenerateSerializer]
internal sealed class StoredNumber
{
    [Id(0)]
    public int Value { get; set; }
}

internal interface IStateGrain : IGrainWithStringKey
{
    Task<(int Value, bool Exists, bool HasETag)> View();

    Task<(int Value, bool Exists)> ValueAndExists();

    Task Write(int value);

    Task Clear();

    Task Leave(int unwritten);

    Task<string> CatchConflict();

    Task MakeConflict();

    Task MakeConflictOf(IStateGrain other);

    Task<int> Activations();
}

/// <summary>Two views of one record stand for two activations that both believe to own it.</summary>
internal sealed class StateGrain([PersistentState("number")] IPersistentState<StoredNumber> state, [PersistentState("number")] IPersistentState<StoredNumber> other) : Grain, IStateGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        Stage.Of(this).Note("activated");
        return Task.CompletedTask;
    }

    public Task<(int Value, bool Exists, bool HasETag)> View() => Task.FromResult((state.State.Value, state.RecordExists, !string.IsNullOrEmpty(state.Etag)));

    public Task<(int Value, bool Exists)> ValueAndExists() => Task.FromResult((state.State.Value, state.RecordExists));

    public Task Write(int value)
    {
        state.State.Value = value;
        return state.WriteStateAsync();
    }

    public Task Clear() => state.ClearStateAsync();

    public Task Leave(int unwritten)
    {
        state.State.Value = unwritten;
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public async Task<string> CatchConflict()
    {
        try
        {
            await MakeConflict();
            return "no conflict";
        }
        catch (InconsistentStateException)
        {
            await state.ReadStateAsync();
            return $"conflict over {state.State.Value}";
        }
    }

    public async Task MakeConflict()
    {
        other.State.Value = 1;
        await other.WriteStateAsync();
        state.State.Value = 2;
        await state.WriteStateAsync();
    }

    public Task MakeConflictOf(IStateGrain other) => other.MakeConflict();

    public Task<int> Activations() => Task.FromResult(Stage.Of(this).Notes.Count);
}
