using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.Testing.L1;

namespace Cloud.Load.Chaos;

/// <summary>An L1 that the product takes for a public one: two providers, and a beacon node that names slots.</summary>
/// <remarks>Its chain id is that of no development chain, so only its durations are not Ethereum's.</remarks>
internal sealed class PublicL1 : IAsyncDisposable
{
    internal const ulong ChainId = 900_900;

    private const int EpochBlocks = 8;

    private readonly Stack<IAsyncDisposable> _parts = [];
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>The accounts that were given ether, each with L1's height then.</summary>
    private readonly List<(Address Account, ulong Height)> _funded = [];

    private AnvilProcess _anvil = null!;
    private HabitsProxy _habits = null!;
    private UInt256? _lastBaseFee;

    /// <summary>A transaction has reached a provider's mempool, where anybody can see it.</summary>
    internal event Action<Bytes>? Sent;

    /// <summary>The chain itself, behind no provider.</summary>
    internal IL1Client Client => _anvil.Client;

    internal Uri Direct => _anvil.Address;

    internal L1FaultProxy[] Providers { get; private set; } = [];

    /// <summary>The providers, as <c>--l1</c> takes them.</summary>
    internal string Urls => string.Join(',', Providers.Select(static provider => provider.Address));

    internal Uri Beacon => _habits.Address;

    /// <summary>Those who act between the mempool and the next block.</summary>
    internal Func<Task>? BeforeBlock { get; set; }

    /// <summary>While true, L1 misses its slots.</summary>
    internal bool IsHalted { get; set; }

    /// <summary>The base fee of each block in wei; null for what the blocks before it give.</summary>
    internal UInt256? BaseFee { get; set; }

    public async ValueTask DisposeAsync()
    {
        while (_parts.TryPop(out IAsyncDisposable? part))
        {
            await part.DisposeAsync();
        }

        _turn.Dispose();
    }

    internal async Task StartAsync(Run run)
    {
        string[] arguments =
        [
            "--chain-id", $"{ChainId}", "--timestamp", $"{SlotStart()}", "--no-mining",
            "--slots-in-an-epoch", $"{EpochBlocks}", "--prune-history", "128",
        ];
        _parts.Push(_anvil = await AnvilProcess.StartAsync(arguments, run.Token));
        await AskAsync("anvil_setBlockTimestampInterval", (long)Run.L1Slot.TotalSeconds);
        L1Habits habits = new() { EpochBlocks = EpochBlocks, HistoryBlocks = null };
        _parts.Push(_habits = await HabitsProxy.StartAsync(_anvil, habits, run.Token));
        L1FaultProxyOptions options = new()
        {
            Target = _habits.Address,
            Seed = run.Scenario.Seed,
            FaultRate = 0.2,
            Limits = run.Has(Item.ProviderLimits) ? new() { LogBlocks = 10, IndexedBlocks = 64 } : new(),
            Sent = raw => Sent?.Invoke(raw),
        };
        for (int i = 0; i < 2; i++)
        {
            L1FaultProxy provider = await L1FaultProxy.StartAsync(options, run.Token);
            provider.IsHealthy = true;
            _parts.Push(provider);
            Providers = [.. Providers, provider];
        }
    }

    /// <summary>Makes a block in each slot, until it is cancelled.</summary>
    internal async Task MineAsync(CancellationToken token)
    {
        for (long last = SlotStart(); ;)
        {
            TimeSpan left = DateTimeOffset.FromUnixTimeSeconds(last) + Run.L1Slot - DateTimeOffset.UtcNow;
            await Task.Delay((int)Math.Max(1, left.TotalMilliseconds + 1), token);
            last = Math.Max(SlotStart(), last + (long)Run.L1Slot.TotalSeconds);
            if (!IsHalted)
            {
                await (BeforeBlock?.Invoke() ?? Task.CompletedTask);
                await InTurnAsync(() => MineAtAsync(last, token), token);
            }
        }
    }

    /// <summary>Replaces the blocks from a height on with empty ones. The providers' mempools are kept.</summary>
    internal Task ReorganiseAsync(ulong from, CancellationToken token) => InTurnAsync(
        async () =>
        {
            await AskAsync("anvil_reorg", await HeightAsync() - from + 1, new JsonArray());

            // These gifts were no transactions, so no mempool brings them back.
            foreach ((Address account, _) in _funded.Where(gift => gift.Height + 1 >= from))
            {
                await GiveAsync(account);
            }

            await ReinjectAsync(token);
        },
        token);

    /// <summary>Lets headers get a field that no release knows, and lose their blooms, in two blocks.</summary>
    internal async Task ForkAsync()
    {
        L1Habits habits = _habits.Habits;
        ulong height = Math.Max(await HeightAsync(), habits.Forks[^1]) + 2;
        _habits.Habits = habits with { Forks = habits.Forks.Add(height), EmptyBloomsFrom = height };
    }

    /// <summary>Finalizes no block until a wait is over.</summary>
    internal async Task HoldFinalityAsync(Task wait)
    {
        JsonElement final = await AskAsync("eth_getBlockByNumber", "finalized", false);
        _habits.LastFinal = final.GetProperty("number").GetString();
        await wait;
        _habits.LastFinal = null;
    }

    internal Task<ulong> HeightAsync() => _habits.HeightAsync(CancellationToken.None);

    internal Task FundAsync(Address account) => InTurnAsync(
        async () =>
        {
            _funded.Add((account, await HeightAsync()));
            await GiveAsync(account);
        },
        CancellationToken.None);

    internal Task<JsonElement> AskAsync(string method, params JsonNode?[] parameters) =>
        _anvil.AskAsync(method, new JsonArray(parameters));

    private static long SlotStart()
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        return now - (now % (long)Run.L1Slot.TotalSeconds);
    }

    private async Task MineAtAsync(long time, CancellationToken token)
    {
        if (BaseFee is { } fee)
        {
            await AskAsync("anvil_setNextBlockBaseFeePerGas", fee.ToQuantity());

            // Anvil drops what cannot pay the base fee. Geth keeps it, and mines it when the fee has fallen.
            await (fee < _lastBaseFee ? ReinjectAsync(token) : Task.CompletedTask);
            _lastBaseFee = fee;
        }

        // Anvil also drops what follows a key's blobs that do not fit the block. The providers still call those known,
        // like a node whose announcement no builder has got.
        await AskAsync("evm_mine", time);
    }

    private Task ReinjectAsync(CancellationToken token) =>
        Task.WhenAll(Providers.Select(provider => provider.ReinjectAsync(token)));

    private Task<JsonElement> GiveAsync(Address account) =>
        AskAsync("anvil_setBalance", $"{account}", (L1Account.Ether * 100_000).ToQuantity());

    private async Task InTurnAsync(Func<Task> change, CancellationToken token)
    {
        await _turn.WaitAsync(token);
        try
        {
            await change();
        }
        finally
        {
            _turn.Release();
        }
    }
}
