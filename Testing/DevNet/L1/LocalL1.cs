using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.Storage;

namespace Cloud.Testing.L1;

/// <summary>An L1 of one's own, with blocks at a fixed interval, that keeps its chain in a folder and stands still while it does not run.</summary>
public sealed class LocalL1 : IAsyncDisposable
{
    // The first account of anvil's well-known phrase; it has a billion ETH on this chain and none elsewhere.
    private const string WellKnownKey = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80";

    internal const int PlainEpochBlocks = 4;

    private static readonly TimeSpan SaveInterval = TimeSpan.FromMinutes(1);

    // Each saving packs all blobs so far: it gets at most one part in so many of the time.
    private const int SavingShare = 200;

    // Writing a chain with an hour's blobs takes a busy machine tens of seconds.
    private static readonly TimeSpan LongestEnd = TimeSpan.FromMinutes(1);

    private readonly AnvilProcess _anvil;
    private readonly string _state;
    private readonly CancellationTokenSource _stopped = new();

    // Held while the mining is changed, or is paused for a saving.
    [SuppressMessage("Usage", "CA2213", Justification = "It has no handle, and may have waiters at the end.")]
    private readonly SemaphoreSlim _mining = new(1);
    private readonly Task _saving;
    private (DateTimeOffset Time, long Stamp)? _clock;
    private HabitsProxy? _proxy;
    private HttpJsonRpc? _throughProxy;
    private TimeSpan _interval;

    private LocalL1(AnvilProcess anvil, string state)
    {
        _anvil = anvil;
        _state = state;
        Client = anvil.Client;
        anvil.FinishMiningAtEnd();
        _saving = SaveAsync();
    }

    /// <summary>Where it listens: JSON-RPC, and the beacon node's endpoints for blobs.</summary>
    public Uri Address => _proxy?.Address ?? _anvil.Address;

    /// <summary>The chain.</summary>
    public IL1Client Client { get; private set; }

    /// <summary>In what it behaves like Ethereum; null for a plain one.</summary>
    public L1Habits? Habits => _proxy?.Habits;

    /// <summary>Anvil's own JSON-RPC, without habits.</summary>
    internal IJsonRpc Rpc => _anvil.Rpc;

    private string HabitsFile => HabitsFileIn(Path.GetDirectoryName(_state)!);

    /// <summary>An account with all the money.</summary>
    public static IL1Signer Rich => LocalSigner.Create(Hex.Decode(WellKnownKey)) is KeyResult.Loaded loaded ? loaded.Signer : throw new InvalidOperationException("The well-known key is invalid.");

    /// <summary>Starts it, with no blocks by itself yet but one for each transaction.</summary>
    /// <param name="folder">Where its chain is kept; it goes on where it was.</param>
    /// <param name="begin">What time it is where the chain begins anew.</param>
    /// <param name="epochBlocks">Blocks of an epoch of L1: a block is final two epochs later.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <returns>It listens.</returns>
    /// <exception cref="FileNotFoundException">Anvil is not installed.</exception>
    /// <exception cref="InvalidOperationException">It ended at once; the message says why.</exception>
    /// <exception cref="StorageException">Another one has gone on running in the folder for a minute, or the folder cannot be written.</exception>
    public static Task<LocalL1> StartAsync(string folder, DateTimeOffset begin, int epochBlocks = PlainEpochBlocks, CancellationToken cancellationToken = default) =>
        OpenAsync(folder, begin, epochBlocks, null, null, cancellationToken);

    /// <summary>Starts one with Ethereum's habits. A chain in the folder keeps the habits that it began with.</summary>
    /// <param name="folder">Where its chain is kept; it goes on where it was.</param>
    /// <param name="begin">What time it is where the chain begins anew.</param>
    /// <param name="habits">The habits of a new chain; null for a plain one.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <returns>It listens.</returns>
    public static Task<LocalL1> StartWithAsync(
        string folder, DateTimeOffset begin, L1Habits? habits, CancellationToken cancellationToken = default) =>
        OpenAsync(folder, begin, PlainEpochBlocks, habits, null, cancellationToken);

    /// <summary>Schedules its next fork, see <see cref="L1Habits.Forks"/>.</summary>
    /// <param name="afterBlocks">Blocks that still come before it; at least one, which may be shown already.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Height of the fork's first block.</returns>
    /// <exception cref="InvalidOperationException">It is a plain one.</exception>
    public async Task<ulong> ForkAsync(ulong afterBlocks = 1, CancellationToken cancellationToken = default)
    {
        HabitsProxy proxy = _proxy ?? throw new InvalidOperationException("Only a realistic L1 can fork.");
        ulong height = await proxy.HeightAsync(cancellationToken).ConfigureAwait(false) + Math.Max(afterBlocks, 1) + 1;
        proxy.Habits = proxy.Habits with { Forks = proxy.Habits.Forks.Add(height).Sort() };
        DurableFile.Write(HabitsFile, JsonSerializer.SerializeToUtf8Bytes(proxy.Habits));
        return height;
    }

    private static string HabitsFileIn(string folder) => Path.Combine(folder, "habits.json");

    /// <summary>Other forks would give the blocks that the rollup has seen other hashes.</summary>
    private static L1Habits? KeepHabits(string folder, L1Habits? wanted, bool isNew)
    {
        string file = HabitsFileIn(folder);
        if (isNew && wanted is not null)
        {
            DurableFile.Write(file, JsonSerializer.SerializeToUtf8Bytes(wanted));
        }

        try
        {
            return File.Exists(file) ? JsonSerializer.Deserialize<L1Habits>(DurableFile.Read(file)) : null;
        }
        catch (JsonException exception)
        {
            throw new StorageException(StorageFault.CorruptFile, file, "It is no JSON.", "Restore it from a backup.", exception);
        }
    }

    internal static async Task<LocalL1> OpenAsync(
        string folder, DateTimeOffset begin, int epochBlocks, L1Habits? habits, KeptPort? kept,
        CancellationToken cancellationToken)
    {
        folder = Path.GetFullPath(folder);
        await WaitUntilFreeAsync(folder, cancellationToken).ConfigureAwait(false);
        string state = Path.Combine(folder, "state.json");

        // Anvil writes over what it finds, and a full disk would leave an empty file: it writes another one when it ends, which takes the place of the last whole one if it is whole itself.
        string ended = Path.Combine(folder, "state.ended.json");
        if (IsWhole(ended))
        {
            File.Move(ended, state, overwrite: true);
        }

        habits = KeepHabits(folder, habits, isNew: !File.Exists(state));
        epochBlocks = habits?.EpochBlocks ?? epochBlocks;

        // States of old blocks would fill the disk; the deepest reorganisation that is followed needs fewer than these.
        List<string> arguments = ["--dump-state", ended, "--prune-history", "256", "--slots-in-an-epoch", epochBlocks.ToString(CultureInfo.InvariantCulture)];
        if (File.Exists(state))
        {
            arguments.AddRange(["--load-state", state]);
        }
        else
        {
            arguments.AddRange(["--timestamp", begin.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture)]);
        }

        int port = kept?.Find() ?? 0;
        LocalL1 l1 = new(await AnvilProcess.StartAsync(arguments, Path.Combine(folder, DirectoryLock.FileName), habits is null ? port : 0, cancellationToken).ConfigureAwait(false), state);
        try
        {
            if (habits is not null)
            {
                l1._proxy = await HabitsProxy.StartAsync(l1._anvil, habits, port, cancellationToken)
                    .ConfigureAwait(false);
                l1._throughProxy = new HttpJsonRpc(l1.Address, TimeSpan.FromMinutes(1), 64 << 20, TimeProvider.System);
                l1.Client = new L1Client(l1._throughProxy);
            }

            kept?.Keep(l1.Address.Port);
            return l1;
        }
        catch
        {
            await l1.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Time of its newest block.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The time.</returns>
    public async Task<DateTimeOffset> HeadTimeAsync(CancellationToken cancellationToken = default) =>
        DateTimeOffset.FromUnixTimeSeconds((long)((await Client.GetBlockAsync(BlockTag.Latest, cancellationToken)
            .ConfigureAwait(false))?.Timestamp ?? 0));

    /// <summary>Sets its clock.</summary>
    /// <param name="now">What time it is; after its newest block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task SetTimeAsync(DateTimeOffset now, CancellationToken cancellationToken = default)
    {
        _clock = (now, TimeProvider.System.GetTimestamp());
        return AskAsync("anvil_setTime", [now.ToUnixTimeSeconds()], cancellationToken);
    }

    /// <summary>Makes a block at each interval from now on, and no more for each transaction.</summary>
    /// <param name="interval">The interval, whole seconds; zero stops it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task RunAsync(TimeSpan interval, CancellationToken cancellationToken = default)
    {
        await _mining.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await SetMiningAsync(interval, cancellationToken).ConfigureAwait(false);
            _interval = interval;
        }
        finally
        {
            _mining.Release();
        }
    }

    /// <summary>Gives an account money from nowhere.</summary>
    /// <param name="account">The account.</param>
    /// <param name="balance">What it has then, in wei.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task GiveAsync(Protocol.Primitives.Address account, UInt256 balance, CancellationToken cancellationToken = default) =>
        AskAsync("anvil_setBalance", [account.ToString(), balance.ToQuantity()], cancellationToken);

    /// <summary>Makes one block now.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task MineAsync(CancellationToken cancellationToken = default) => AskAsync("evm_mine", [], cancellationToken);

    /// <summary>Takes its newest blocks off and puts as many others in their place; their transactions are gone.</summary>
    /// <param name="depth">How many blocks.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task ReorganiseAsync(int depth, CancellationToken cancellationToken = default)
    {
        await AskAsync("anvil_reorg", [depth, new JsonArray()], cancellationToken).ConfigureAwait(false);

        // Anvil's clock goes on from the block below: where time was moved meanwhile, it would be behind for good.
        if (_clock is var (time, stamp))
        {
            await SetTimeAsync(time + TimeProvider.System.GetElapsedTime(stamp), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>For an L1 that is thrown away after use: its state is not saved while it runs. Each saving packs all blobs so far, which takes seconds of a processor.</summary>
    public void StopSaving() => _stopped.Cancel();

    /// <inheritdoc cref="AnvilProcess.GiveWay"/>
    public bool GiveWay() => _anvil.GiveWay();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        await _saving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopped.Dispose();
        _throughProxy?.Dispose();
        if (_proxy is not null)
        {
            await _proxy.DisposeAsync().ConfigureAwait(false);
        }

        if (_interval > TimeSpan.Zero)
        {
            // The guard does the same, but within the time that anvil has for its end. A failure leaves it to that.
            await StopMiningAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await _anvil.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Adds Multicall3, and ether for the well-known accounts. Anvil has the CREATE2 deployer.</summary>
    internal async Task PrepareForToolsAsync(CancellationToken cancellationToken)
    {
        (string address, string code) = ($"{Predeploys.Multicall3.Address}", $"{Predeploys.Multicall3.Code}");
        await AskAsync("anvil_setCode", [address, code], cancellationToken).ConfigureAwait(false);
        for (int i = AnvilProcess.FundedAccounts; i < TestAccount.WellKnownCount; i++)
        {
            await GiveAsync(TestAccount.Of(i).Address, FundedAccounts.Funds, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Anvil then takes blobs unchecked. Loading what checks them costs each anvil seconds of a CPU.</summary>
    internal Task TrustSendersAsync(CancellationToken cancellationToken) =>
        AskAsync("anvil_autoImpersonateAccount", [true], cancellationToken);

    /// <summary>Stops the blocks, and waits for the last one.</summary>
    internal async Task StopMiningAsync()
    {
        await RunAsync(TimeSpan.Zero).ConfigureAwait(false);
        await FinishBlockAsync(CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Keeps the chain as it is now. The blocks pause meanwhile.</summary>
    internal async Task KeepAsync(CancellationToken cancellationToken)
    {
        await _mining.WaitAsync(cancellationToken).ConfigureAwait(false);
        bool pauses = _interval > TimeSpan.Zero;
        try
        {
            if (pauses)
            {
                await SetMiningAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
                await FinishBlockAsync(cancellationToken).ConfigureAwait(false);
            }

            await DurableFile.WriteAsync(_state, stream => _anvil.CopyStateAsync(stream, cancellationToken))
                .ConfigureAwait(false);
        }
        finally
        {
            // An anvil that has ended makes no blocks either way.
            await (pauses ? SetMiningAsync(_interval, CancellationToken.None) : Task.CompletedTask)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _mining.Release();
        }
    }

    private async Task SetMiningAsync(TimeSpan interval, CancellationToken cancellationToken)
    {
        await AskAsync("evm_setAutomine", [false], cancellationToken).ConfigureAwait(false);
        await AskAsync("evm_setIntervalMining", [(long)interval.TotalSeconds], cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Anvil that saves its chain during a block saves that block's state without its events.</summary>
    private async Task FinishBlockAsync(CancellationToken cancellationToken)
    {
        // A transaction is pending until its block is stored, and a further block waits for that one.
        JsonElement pool = await _anvil.AskAsync("txpool_status", [], cancellationToken).ConfigureAwait(false);
        if (!pool.GetProperty("pending").ValueEquals("0x0"))
        {
            await MineAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The anvil of a program that was killed still writes its chain when the next program starts. Who did not wait would go on with an older one, without the newest checkpoints.</summary>
    private static async Task WaitUntilFreeAsync(string folder, CancellationToken cancellationToken)
    {
        long begin = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                DirectoryLock.Take(folder).Dispose();
                return;
            }
            catch (StorageException exception) when (exception.Fault == StorageFault.Locked && TimeProvider.System.GetElapsedTime(begin) < LongestEnd)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static bool IsWhole(string file)
    {
        if (!File.Exists(file))
        {
            return false;
        }

        try
        {
            using FileStream stream = File.OpenRead(file);
            using JsonDocument state = JsonDocument.Parse(stream);
            return state.RootElement.TryGetProperty("blocks", out _);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Keeps the chain as it is once a minute, or less often where that takes long: what is lost with a full disk is no more than that.</summary>
    private async Task SaveAsync()
    {
        using PeriodicTimer timer = new(SaveInterval, TimeProvider.System);
        while (await timer.WaitForNextTickAsync(_stopped.Token).ConfigureAwait(false))
        {
            try
            {
                long begin = TimeProvider.System.GetTimestamp();
                await KeepAsync(_stopped.Token).ConfigureAwait(false);
                timer.Period = TimeSpan.FromTicks(Math.Max(SaveInterval.Ticks, SavingShare * TimeProvider.System.GetElapsedTime(begin).Ticks));
            }
            catch (Exception exception) when (exception is StorageException or InvalidDataException or HttpRequestException or L1Exception || (exception is TaskCanceledException && !_stopped.IsCancellationRequested))
            {
                // The one before stays.
            }
        }
    }

    private async Task AskAsync(string method, JsonArray parameters, CancellationToken cancellationToken) =>
        await _anvil.AskAsync(method, parameters, cancellationToken).ConfigureAwait(false);
}
