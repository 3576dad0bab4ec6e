using Cloud.Builder;
using Cloud.Execution.Ordering;
using Cloud.Silo.Builders;
using Cloud.Tenants;
using Cloud.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cloud.Host.Tests.Builders;

/// <summary>What needs no chain.</summary>
public sealed class BuilderStartTests
{
    [Fact]
    public void A_builder_with_certified_batches_is_refused_before_anything_is_deployed()
    {
        RunCommand command = new();
        RunOptions options = command.Read(command.Parse("--builder http://127.0.0.1:1 --ingest certified"));
        Assert.StartsWith(
            "--builder and --ingest certified exclude", Preflight.Check(options)?.What, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Processes_that_share_a_store_agree_on_the_mode_and_on_who_built_a_chunk()
    {
        MemoryTenantStore store = new(TimeProvider.System);
        BuilderStream unconnected = new(null!, null!);
        ExternalBuilder proposer = NewBuilder();
        BuilderBook gateway = NewBook(NewBuilder());
        BuilderBook silo = NewBook(proposer);
        await using TestDuties first = await TestDuties.StartAsync(gateway);
        await using TestDuties second = await TestDuties.StartAsync(silo);
        Assert.True(await gateway.TrySetModeAsync("dry-run"));
        silo.Note(5, 1, BuiltBy.Both);
        Assert.True(SpinWait.SpinUntil(
            () => proposer.Mode == BuilderMode.DryRun && gateway.FindBuiltBy(5, 1) == BuiltBy.Both,
            TimeSpan.FromSeconds(30)));

        static ExternalBuilder NewBuilder() => new(BuilderMode.Disabled, TimeSpan.FromSeconds(1), TimeProvider.System);

        BuilderBook NewBook(ExternalBuilder builder) =>
            new(new BuilderSettings(), builder, unconnected, store, NullLogger<BuilderBook>.Instance);
    }

    [Fact]
    public void Who_built_a_chunk_is_kept_for_the_newest_slots_in_whatever_order_it_is_told()
    {
        BuilderHistory history = BuilderHistory.Empty;
        for (ulong slot = 0; slot <= BuilderHistory.MaxSlots; slot++)
        {
            history = new NoteBuilt(slot, 2, 'b', null, null).Apply(history, default).State;
        }

        history = new NoteBuilt(1, 0, 'l', "gap", "late").Apply(history, default).State;
        Assert.Null(history.Find(0, 2));
        Assert.Equal(['l', null, 'b', null], Enumerable.Range(0, 4).Select(index => history.Find(1, (uint)index)));
        Assert.Equal((ulong)BuilderHistory.MaxSlots, history.Newest!.Slot);
    }
}
