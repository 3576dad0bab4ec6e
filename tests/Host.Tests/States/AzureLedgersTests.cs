using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Data.Tables;
using Azure.Storage.Blobs;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Silo.States;
using Cloud.Testing.BlobStores;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cloud.Host.Tests.States;

/// <summary>Slashing-protection records on Azurite, with Orleans' own provider for the blobs.</summary>
[Trait("Category", "EndToEnd")]
public sealed class AzureLedgersTests(AzureLedgersTests.Account account) : IClassFixture<AzureLedgersTests.Account>
{
    private const string Ledger = GrainStates.Ledger;

    private readonly Address _rollup = new([.. Guid.NewGuid().ToByteArray(), 0, 0, 0, 0]);
    private readonly Requests _requests = new();

    [Fact]
    public async Task Records_that_wait_together_are_one_request_and_a_conflict_stops_only_its_own()
    {
        AzureLedgers silo = Open();
        GrainState<LedgerState>[] members =
            await Task.WhenAll(Enumerable.Range(0, 48).Select(member => WriteAsync(silo, member, times: 2)));
        Assert.Equal(2, await _requests.CountAsync(WriteAll(), []));

        await WriteAsync(Open(), 7, times: 1);
        List<Task> writes = [];
        Assert.Equal(3, await _requests.CountAsync(WriteAll(), writes));
        await Assert.ThrowsAsync<InconsistentStateException>(() => writes[7]);
        Assert.Equal([7], Enumerable.Range(0, writes.Count).Where(member => writes[member].IsFaulted));
        Assert.Equal(4UL, (await ReadAsync(Open(), 47)).State!.Writes);

        IEnumerable<Task> WriteAll() =>
            members.Select((state, member) => silo.WriteStateAsync(Ledger, IdOf(member), Next(state)));
    }

    [Fact]
    public async Task Ten_times_a_busy_record_reads_back_whole_from_several_properties_of_its_row()
    {
        AzureLedgers silo = Open();
        GrainState<LedgerState> state = await WriteAsync(silo, 0, times: 1);
        state.State!.Signed = [.. Enumerable.Range(0, 4_000).Select(static slot => new LedgerEntry
        {
            Slot = (ulong)slot, Root = new byte[32],
        })];
        await silo.WriteStateAsync(Ledger, IdOf(0), Next(state));
        LedgerState read = (await ReadAsync(Open(), 0)).State!;
        Assert.Equal(state.State.Watermarks, read.Watermarks);
        Assert.Equal(state.State.Signed.Select(static one => one.Slot), read.Signed.Select(static one => one.Slot));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Of_the_writers_of_one_version_one_succeeds(int silos)
    {
        AzureLedgers[] all = [.. Enumerable.Range(0, silos).Select(_ => Open())];
        for (ulong step = 0; step < 5; step++)
        {
            GrainState<LedgerState>[] read =
                await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => ReadAsync(all[writer % silos], 0)));
            Assert.All(read, state => Assert.Equal(step, state.State!.Writes));
            Task[] writes =
                [.. read.Select((state, writer) => all[writer % silos].WriteStateAsync(Ledger, IdOf(0), Next(state)))];
            await Assert.ThrowsAnyAsync<InconsistentStateException>(() => Task.WhenAll(writes));
            Assert.Equal(1, writes.Count(static write => write.IsCompletedSuccessfully));
        }
    }

    [Fact]
    public async Task A_row_that_is_gone_is_reported_once_as_a_loss()
    {
        List<string> losses = [];
        MarkedLedgers silo = new(Open(), account.Blobs, what => Task.Run(() => losses.Add(what)));
        GrainState<LedgerState> held = await WriteAsync(silo, 0, times: 3);
        Assert.Empty(losses);
        await new TableClient(account.Connection, "ledgers").DeleteEntityAsync(
            _rollup.ToString(), Address.Zero.ToString(), cancellationToken: TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<InconsistentStateException>(() => silo.WriteStateAsync(Ledger, IdOf(0), held));
        await ReadAsync(silo, 0);
        await WriteAsync(silo, 0, times: 1);
        Assert.Equal([$"the table has no record of {IdOf(0).Key}"], losses);
    }

    [Fact]
    public async Task A_record_that_no_row_can_hold_is_refused_with_the_limit()
    {
        AzureLedgers silo = Open();
        GrainState<LedgerState> state = await WriteAsync(silo, 0, times: 1);
        state.State!.Signed = [new LedgerEntry { Root = new byte[1 << 20] }];
        Exception refusal =
            await Assert.ThrowsAsync<InvalidDataException>(() => silo.WriteStateAsync(Ledger, IdOf(0), state));
        Assert.Contains("960 KiB", refusal.Message, StringComparison.Ordinal);
    }

    private static GrainState<LedgerState> Next(GrainState<LedgerState> state)
    {
        ulong writes = state.State!.Writes + 1;
        state.State = state.State with { Writes = writes, Watermarks = [.. Enumerable.Repeat(writes, 8)] };
        return state;
    }

    private AzureLedgers Open()
    {
        Assert.SkipWhen(AzuriteProcess.Find() is null, "Azurite is not installed");
        TableClientOptions options = new();
        options.AddPolicy(_requests, HttpPipelinePosition.PerCall);
        AzureLedgerTable table = new(new TableServiceClient(account.Connection, options));
        return new AzureLedgers(account.Blobs, table, account.Serializer);
    }

    private GrainId IdOf(int member) =>
        GrainId.Create("validator", GrainKeys.Of(_rollup, new Address([.. new byte[19], (byte)member])));

    private async Task<GrainState<LedgerState>> ReadAsync(IGrainStorage storage, int member)
    {
        GrainState<LedgerState> state = new(new LedgerState());
        await storage.ReadStateAsync(Ledger, IdOf(member), state);
        return state;
    }

    private async Task<GrainState<LedgerState>> WriteAsync(IGrainStorage silo, int member, int times)
    {
        GrainState<LedgerState> state = await ReadAsync(silo, member);
        for (int write = 0; write < times; write++)
        {
            await silo.WriteStateAsync(Ledger, IdOf(member), Next(state));
        }

        return state;
    }

    /// <summary>Azurite's two services, and the provider of blobs of a silo that runs no rollup.</summary>
    public sealed class Account : IAsyncLifetime
    {
        private AzuriteProcess[] _services = [];
        private IHost? _silo;

        internal string Connection => _services[0].ConnectionWith(_services[1]);

        internal IGrainStorage Blobs => _silo!.Services.GetRequiredKeyedService<IGrainStorage>("blobs");

        internal OrleansGrainStorageSerializer Serializer => new(_silo!.Services.GetRequiredService<Serializer>());

        public async ValueTask InitializeAsync()
        {
            CancellationToken token = TestContext.Current.CancellationToken;
            if (AzuriteProcess.Find() is null)
            {
                return;
            }

            _services = await Task.WhenAll(AzuriteProcess.StartAsync(token), AzuriteProcess.StartTablesAsync(token));
            HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
            builder.UseOrleans(silo => silo
                .UseLocalhostClustering(Silo.SiloPorts.FindFree(), Silo.SiloPorts.FindFree())
                .AddAzureBlobGrainStorage("blobs", its => its.BlobServiceClient = new BlobServiceClient(Connection)));
            _silo = builder.Build();
            await _silo.StartAsync(token);
        }

        public async ValueTask DisposeAsync()
        {
            await (_silo?.StopAsync() ?? Task.CompletedTask);
            _silo?.Dispose();
            foreach (AzuriteProcess service in _services)
            {
                await service.DisposeAsync();
            }
        }
    }

    private sealed class Requests : HttpPipelinePolicy
    {
        private Task _held = Task.CompletedTask;
        private TaskCompletionSource _arrived = new();
        private int _count;

        public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
        {
            Interlocked.Increment(ref _count);
            _arrived.TrySetResult();
            await _held;
            await ProcessNextAsync(message, pipeline);
        }

        public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) =>
            ProcessNext(message, pipeline);

        /// <summary>Starts the others while the request of the first write is in flight.</summary>
        internal async Task<int> CountAsync(IEnumerable<Task> writes, List<Task> started)
        {
            TaskCompletionSource release = new();
            (_held, _count) = (release.Task, 0);
            _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
            foreach (Task write in writes)
            {
                started.Add(write);
                await _arrived.Task;
            }

            release.SetResult();
            await Task.WhenAll(started).ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            return _count;
        }
    }
}
