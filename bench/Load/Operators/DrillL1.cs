using System.Collections.Concurrent;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Watching;
using Cloud.Testing.L1;

namespace Cloud.Load.Operators;

/// <summary>The drill's anvil, and what the rollup's contract says there, read without asking any node.</summary>
/// <remarks>It begins in the past, with a block for each transaction, so that the set-up waits for no epoch.</remarks>
internal sealed class DrillL1(AnvilProcess anvil, CancellationToken token) : IAsyncDisposable
{
    private static readonly TimeSpan Past = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Haste = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<ulong, PostedCheckpoint> _checkpoints = [];
    private volatile RollupState _state = RollupState.Genesis(default);

    internal Uri Url => anvil.Address;

    internal RollupState State => _state;

    /// <summary>The checkpoints by their slots, also the proven ones.</summary>
    internal IReadOnlyDictionary<ulong, PostedCheckpoint> Checkpoints => _checkpoints;

    public ValueTask DisposeAsync() => anvil.DisposeAsync();

    internal static async Task<DrillL1> StartAsync(CancellationToken token)
    {
        string begin = $"{(DateTimeOffset.UtcNow - Past).ToUnixTimeSeconds()}";
        AnvilProcess anvil = await AnvilProcess.StartAsync(
            ["--timestamp", begin, "--slots-in-an-epoch", "4", "--prune-history", "256"], token);
        await anvil.AskAsync("anvil_setBlockTimestampInterval", [1], token);
        return new DrillL1(anvil, token);
    }

    /// <summary>Lets L1's time run fast while a command waits for it.</summary>
    internal async Task HurryAsync(Task command)
    {
        while (await Task.WhenAny(command, Task.Delay(Haste, CancellationToken.None)) != command)
        {
            await anvil.AskAsync("evm_mine", [], CancellationToken.None);
        }

        await command;
    }

    /// <summary>Makes a block of a later time.</summary>
    internal async Task SkipToAsync(DateTimeOffset time)
    {
        await anvil.AskAsync("evm_setNextBlockTimestamp", [time.ToUnixTimeSeconds()], token);
        await anvil.AskAsync("evm_mine", [], token);
    }

    /// <summary>Makes a block so many seconds after the newest.</summary>
    internal async Task SkipAsync(int seconds)
    {
        L1Block? head = await anvil.Client.GetBlockAsync(BlockTag.Latest, token);
        await SkipToAsync(DateTimeOffset.FromUnixTimeSeconds((long)head!.Timestamp + seconds));
    }

    /// <summary>Makes a block of the real time, and no more until <see cref="RunAsync"/>.</summary>
    internal async Task CatchUpAsync()
    {
        await anvil.AskAsync("evm_setAutomine", [false], token);
        await anvil.AskAsync("anvil_removeBlockTimestampInterval", [], token);
        await anvil.AskAsync("anvil_setTime", [DateTimeOffset.UtcNow.ToUnixTimeSeconds()], token);
        await anvil.AskAsync("evm_mine", [], token);
    }

    /// <summary>Makes blocks at an interval from now on.</summary>
    internal Task RunAsync(TimeSpan interval) =>
        anvil.AskAsync("evm_setIntervalMining", [(long)interval.TotalSeconds], token);

    internal Task SetBalanceAsync(Address key, UInt256 wei) =>
        anvil.AskAsync("anvil_setBalance", [$"{key}", wei.ToQuantity()], token);

    internal async Task<Address> SenderOfAsync(Hash256 transaction)
    {
        JsonElement receipt = await anvil.AskAsync("eth_getTransactionReceipt", [$"{transaction}"], token);
        return Address.Parse(receipt.GetProperty("from").GetString()!);
    }

    internal Committee? CommitteeOf(ulong epoch) => _state.Committees.GetValueOrDefault(epoch);

    /// <summary>Reads the contract's events until it is cancelled.</summary>
    internal async Task WatchAsync(RollupDeployment deployment, CancellationToken stopped)
    {
        RollupWatcher watcher = new(anvil.Client, RebuiltRollup.WatcherOptionsOf(deployment));
        for (; ; await Task.Delay(Poll, stopped))
        {
            // After a failure the state is that of the last poll.
            _ = await watcher.PollAsync(stopped).FailureAsync();
            foreach (PostedCheckpoint posted in watcher.State.Checkpoints.Where(static one => one.Number > 0))
            {
                _checkpoints[posted.Record.Slot] = posted;
            }

            _state = watcher.State;
        }
    }
}
