using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Duties.Memory;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Processing;
using Cloud.Explorer;
using Cloud.Gateway.Http;
using Cloud.Gateway.Sponsoring;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Replica.Production;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Tests.Support;

/// <summary>A real node on disk with a gateway on a real port, and one producer that builds when the test says so. The node's clock is the test's, the gateway's is real.</summary>
internal class TestChain : IAsyncDisposable, IFlashblockPublisher
{
    public const ulong ChainId = 901;
    private static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _folder = Directory.CreateTempSubdirectory("gateway").FullName;
    private readonly byte[] _validatorKey = KeyOf(1);
    private readonly SigningDomains _domains;
    private readonly CancellationTokenSource _stop = new();
    private readonly CountedWork _work = new();
    private WebApplication _application = null!;
    private Action<WebApplicationBuilder>? _configure;
    private ulong _slot;
    private uint _index;
    private bool _hasPlace;
    private Task<BuildOutcome>? _building;
    private volatile bool _isEmitting;

    protected TestChain(TimeProvider? time, Func<GenesisConfig, GenesisConfig>? change = null)
    {
        Manual = time is null ? new ManualTime() : null;
        Time = time ?? Manual!;
        Manual?.Advance(Start - Manual.GetUtcNow());
        DateTimeOffset genesis = Manual is null ? new DateTimeOffset(Time.GetUtcNow().Ticks / TimeSpan.TicksPerSecond * TimeSpan.TicksPerSecond, TimeSpan.Zero) : Start;
        Validator = AddressOf(_validatorKey);
        Users = [.. Enumerable.Range(100, 8).Select(KeyOf)];
        Genesis = new GenesisConfig
        {
            Chain = new ChainConfig { ChainId = ChainId },
            Rollup = Protocol.Primitives.Address.Parse("0x00000000000000000000000000000000000000c0"),
            Timing = Manual is null ? TimingFrom(genesis) : TimingOf(genesis, 12),
            Committee = new CommitteeRules(32, 1, 2, 2),
            Validators = [Validator],
            Accounts = [.. Users.Select(user => new GenesisAccount(AddressOf(user), UInt256.Parse("10000000000000000000000")))],
        };
        Genesis = change?.Invoke(Genesis) ?? Genesis;
        _domains = new SigningDomains(Genesis.Context);
        Committee = ((CommitteeResult.Formed)Committee.Draw(0, [Validator], 1, CommitteeRules.Seed(0, default))).Committee;
    }

    public ManualTime? Manual { get; }

    public TimeProvider Time { get; }

    public GenesisConfig Genesis { get; }

    public Address Validator { get; }

    /// <summary>Who gets the tips in place of <see cref="Validator"/>. It must not change within a slot.</summary>
    protected Address? FeeRecipient { get; set; }

    public Committee Committee { get; }

    public ImmutableArray<byte[]> Users { get; }

    public ReplicaNode Node { get; private set; } = null!;

    public ReplicaOptions Options { get; init; } = new();

    public HttpClient Http { get; private set; } = new();

    public Uri Address { get; private set; } = null!;

    public IServiceProvider Services => _application.Services;

    /// <summary>Slot of the newest chunk.</summary>
    public ulong Slot => _hasPlace ? _slot : Node.Timetable.Consensus.BuildingSlotAt(Time.GetUtcNow()) ?? 0;

    /// <summary>The memory limit of the node's process in bytes; null for the machine's.</summary>
    protected virtual long? MemoryLimit => null;

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    private static ConsensusTiming TimingOf(DateTimeOffset genesis, int slot) => ConsensusTiming.WithDefaults(
        TimingProfile.Continuous, genesis, TimeSpan.FromSeconds(slot), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(2));

    /// <summary>Nothing is posted to L1 here: in real time the slot is so long that nothing is given up while a test runs, and the frame of slot 1 begins at once.</summary>
    private static ConsensusTiming TimingFrom(DateTimeOffset now)
    {
        const int Slot = 1200;
        ConsensusTimetable timetable = ((TimetableResult<ConsensusTimetable>.Created)ConsensusTimetable.Create(TimingOf(now, Slot))).Timetable;
        return TimingOf(now + (now - timetable.FrameStart(1)) + TimeSpan.FromSeconds(2), Slot);
    }

    public static Task<TestChain> StartAsync(TimeProvider? time = null, Action<WebApplicationBuilder>? configure = null) => OpenAsync(new TestChain(time), configure);

    /// <summary>The gateway's clock stands, so a request's wait for a flashblock or seal never times out.</summary>
    public static Task<TestChain> StartPatientAsync() =>
        StartAsync(configure: static builder => builder.Services.AddSingleton<TimeProvider>(new ManualTime()));

    protected static async Task<T> OpenAsync<T>(T chain, Action<WebApplicationBuilder>? configure)
        where T : TestChain
    {
        chain.Prepare(Path.Combine(chain._folder, "node"));
        return await RunAsync(chain, configure);
    }

    /// <summary>Stops node and gateway while no chunk is built, and starts them on the same folder.</summary>
    /// <param name="change">Gets the node's folder while the node is stopped.</param>
    public async Task RestartAsync(Action<string>? change = null)
    {
        await _application.StopAsync(CancellationToken.None);
        await _application.DisposeAsync();
        await Node.DisposeAsync();
        change?.Invoke(Path.Combine(_folder, "node"));
        Http.Dispose();
        Http = new HttpClient();
        await RunAsync(this, _configure);
    }

    private static async Task<T> RunAsync<T>(T chain, Action<WebApplicationBuilder>? configure)
        where T : TestChain
    {
        chain._configure = configure;
        chain.Node = await ReplicaNode.OpenAsync(
            chain.Genesis,
            chain.Options with { DataFolder = Path.Combine(chain._folder, "node") },
            new ReplicaServices
            {
                Time = chain.Manual?.For(chain) ?? chain.Time,
                Work = chain._work,
                Memory = chain.MemoryLimit is { } limit ? new MemoryBudget(limit) : null,
            });
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.Services.AddSingleton(chain.Node);
        configure?.Invoke(builder);
        builder.Services.AddGateway(builder.Configuration).AddSingleton<IGatewayModule, ExplorerModule>()
            .AddSponsoring();
        chain._application = builder.Build();
        chain._application.MapGateway();
        await chain._application.StartAsync(Token);
        string url = chain._application.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();
        chain.Address = chain.Http.BaseAddress = new Uri(url);
        return chain;
    }

    public static byte[] KeyOf(int number)
    {
        byte[] key = new byte[32];
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(28), number);
        return key;
    }

    public static Address AddressOf(byte[] key) => Secp256k1.TryGetAddress(key, out Address address) ? address : throw new ArgumentException("no key", nameof(key));

    public Address User(int number) => AddressOf(Users[number]);

    public Transaction Transfer(int from, ulong nonce, Address? to = null, ulong value = 1, ulong gas = 21_000, byte[]? data = null, bool creates = false) => new TransactionFields
    {
        ChainId = ChainId,
        Nonce = nonce,
        MaxPriorityFeePerGas = 1_000_000,
        MaxFeePerGas = 10_000_000_000,
        GasLimit = gas,
        To = creates ? null : to ?? Protocol.Primitives.Address.Parse("0x00000000000000000000000000000000000abcde"),
        Value = value,
        Data = data ?? [],
    }.Sign(Users[from]);

    public async Task<Hash256> SendAsync(Transaction transaction)
    {
        JsonElement hash = await ResultAsync("eth_sendRawTransaction", transaction.Raw.ToString());
        Assert.Equal(transaction.Hash.ToString(), hash.GetString());
        return transaction.Hash;
    }

    /// <summary>Puts into the node's folder what is to be there when it opens.</summary>
    protected virtual void Prepare(string folder)
    {
    }

    /// <summary>Starts a chunk on top of the newest block, at the next place of the timetable.</summary>
    public void BeginChunk()
    {
        Assert.Null(_building);
        NextPlace();
        TimeSpan early = Deadline - Genesis.Timing.Chunk - Time.GetUtcNow();
        if (Manual is not null && early > TimeSpan.Zero)
        {
            Manual.Advance(early);
        }

        DateTimeOffset soonest = Time.GetUtcNow() + Interval;
        DateTimeOffset deadline = Manual is null && Deadline < soonest ? soonest : Deadline;
        BuildRequest request = new(
            _slot, _index, Node.View.Latest.Hash, Validator, FeeRecipient ?? Validator, deadline, 0,
            IsLast: _index == ChunksPerSlot - 1);
        _isEmitting = false;
        _building = Node.BuildAsync(request, this, _stop.Token);
    }

    /// <summary>Moves the clock until the next flashblock is shown.</summary>
    public async Task FlashblockAsync()
    {
        if (_building is null)
        {
            BeginChunk();
        }

        int before = Node.View.PendingBlocks.IsEmpty ? 0 : Node.View.PendingBlocks[^1].Flashblocks.Length;
        await DriveAsync(() => !Node.View.PendingBlocks.IsEmpty && Node.View.PendingBlocks[^1].Flashblocks.Length > before, () => $"{_building!.Status}");
    }

    /// <summary>Moves the clock to the chunk's end, signs the chunk and takes it into the chain.</summary>
    public async Task SealAsync(bool isCertifiedFirst = false)
    {
        if (_building is null)
        {
            BeginChunk();
        }

        Task<BuildOutcome> building = _building!;
        await DriveAsync(() => building.IsCompleted);
        BuildOutcome.Sealed built = await building as BuildOutcome.Sealed ?? throw new InvalidOperationException($"slot {_slot} chunk {_index}: {await building}");
        ulong number = built.Header.Block.Number;
        if (isCertifiedFirst)
        {
            await Node.CertificateArrivedAsync(Certify(built.Header));
        }

        AdoptOutcome adopted = await Node.AdoptAsync(new ChunkProposal(Genesis.Context, built.Header, Sign(built.Header.Statement)));
        _building = null;
        await UntilAsync(() => Node.View.Latest.Number >= number, () => $"not adopted: {adopted}");
    }

    /// <summary>Moves the clock to the chunk's end, and never signs the chunk.</summary>
    public async Task AbandonAsync()
    {
        await DriveAsync(() => _building!.IsCompleted);
        _building = null;
    }

    private int ChunksPerSlot => (int)(Genesis.Timing.Slot / Genesis.Timing.Chunk);

    private DateTimeOffset Deadline => Node.Timetable.Consensus.FrameStart(_slot) + (Genesis.Timing.Chunk * (_index + 1));

    private void NextPlace()
    {
        DateTimeOffset soonest = Time.GetUtcNow() + Interval;
        if (_hasPlace)
        {
            _index++;
        }

        // In real time the next slot is minutes away, so a chunk that is late is built late in slot 1.
        _hasPlace = true;
        while (_index >= ChunksPerSlot || (Manual is null ? _slot == 0 : Deadline < soonest))
        {
            _slot++;
            _index = 0;
        }
    }

    private async Task DriveAsync(Func<bool> done, Func<string>? explain = null)
    {
        if (Manual is null)
        {
            await UntilAsync(done, explain);
            return;
        }

        long start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            // A builder that has not heard of a transaction yet would close its flashblock without it.
            // It also sets the timer of the next flashblock while this one waits for the disk.
            bool isWaiting = _work.IsIdle && (!_isEmitting || _building is not { IsCompleted: false });
            DateTimeOffset? next = isWaiting ? Manual.NextTimer(this, 2 * Interval) : null;

            // Looked at last: what is done by now may have set the timer of what comes after it.
            if (done())
            {
                return;
            }

            Assert.True(TimeProvider.System.GetElapsedTime(start) < Patience, explain?.Invoke() ?? "it did not happen in time");
            if (next is { } due)
            {
                Manual.AdvanceTo(due);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, Token);
        }
    }

    /// <summary>Builds chunk after chunk in real time.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await SealAsync();
        }
    }

    public async ValueTask<Signature?> SignAsync(FlashblockPayload payload, CancellationToken cancellationToken)
    {
        await Task.CompletedTask;
        return Sign(payload.Statement);
    }

    /// <summary>The builder asks this first for each flashblock, so the emission begins here.</summary>
    public bool NeedsIntent => _isEmitting = true;

    public ValueTask EmitAsync(Flashblock flashblock, CancellationToken cancellationToken)
    {
        _isEmitting = false;
        return default;
    }

    public Signature Sign(in Statement statement) => Secp256k1.Sign(_validatorKey, _domains.Digest(statement));

    public ChunkCertificate Certify(ChunkHeader header)
    {
        Statement statement = new(Duty.ChunkAttestation(header.Slot, header.Producer, header.Index, AttestationKind.Executed), header.Hash);
        return new ChunkCertificate(
            Genesis.Context, header.Slot, header.Producer, header.Index, AttestationKind.Executed, header.Hash, SignerSet.Of([KeyValuePair.Create(0, Sign(statement))]));
    }

    public async Task<JsonDocument> CallAsync(string method, params object?[] parameters)
    {
        string request = JsonSerializer.Serialize(new Dictionary<string, object?> { ["jsonrpc"] = "2.0", ["id"] = 1, ["method"] = method, ["params"] = parameters });
        using StringContent content = new(request, Encoding.UTF8, new MediaTypeHeaderValue("application/json"));
        using HttpResponseMessage response = await Http.PostAsync("/", content, Token);
        return JsonDocument.Parse(await response.Content.ReadAsStringAsync(Token));
    }

    public async Task<JsonElement> ResultAsync(string method, params object?[] parameters)
    {
        using JsonDocument answer = await CallAsync(method, parameters);
        Assert.True(answer.RootElement.TryGetProperty("result", out JsonElement result), $"{method}: {answer.RootElement}");
        return result.Clone();
    }

    public async Task<(int Code, string Message, string? Data)> ErrorAsync(string method, params object?[] parameters)
    {
        using JsonDocument answer = await CallAsync(method, parameters);
        Assert.True(answer.RootElement.TryGetProperty("error", out JsonElement error), $"{method}: {answer.RootElement}");
        return (error.GetProperty("code").GetInt32(), error.GetProperty("message").GetString()!, error.TryGetProperty("data", out JsonElement data) ? data.GetString() : null);
    }

    public static async Task UntilAsync(Func<bool> condition, Func<string>? explain = null)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (!condition())
        {
            if (TimeProvider.System.GetElapsedTime(start) > Patience)
            {
                Assert.Fail(explain?.Invoke() ?? "it did not happen in time");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        while (_building is { IsCompleted: false } building)
        {
            // A builder waits for its clock, which only this test moves.
            Manual?.Advance(Interval);
            await Task.WhenAny(building, Task.Delay(TimeSpan.FromMilliseconds(2), TimeProvider.System, CancellationToken.None));
        }

        await _application.StopAsync(CancellationToken.None);
        await _application.DisposeAsync();
        await Node.DisposeAsync();
        Http.Dispose();
        _stop.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
