using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.Support;

/// <summary>Anvil processes that serve one test after the other, each time with an empty chain.</summary>
/// <remarks>
/// A new anvil loads the KZG trusted setup at its first blob. That takes 5 s of CPU, ten times as much as the rest of a
/// typical test. An idle process ends with the test program.
/// </remarks>
internal sealed class AnvilPool(string[] arguments)
{
    public const string Create2Deployer = "0x4e59b44847b379578588920cA78FbF26c0B4956C";

    private static readonly ConcurrentDictionary<string, AnvilPool> Pools = new();

    private readonly ConcurrentStack<AnvilProcess> _idle = new();
    private Beginning? _beginning;

    /// <summary>The pool of the processes that have these command-line arguments.</summary>
    public static AnvilPool Of(string[] arguments) =>
        Pools.GetOrAdd(string.Join(' ', arguments), static (_, arguments) => new AnvilPool(arguments), arguments);

    /// <summary>A process at block 0, with its clock at the present.</summary>
    public async Task<AnvilProcess> TakeAsync()
    {
        if (_idle.TryPop(out AnvilProcess? used))
        {
            await ResetAsync(used, _beginning!);

            // No call sets the blob fee, so a process on which it has risen is not used again.
            if ((await used.AskAsync("eth_blobBaseFee", [])).GetString() == "0x1")
            {
                return used;
            }

            await used.DisposeAsync();
        }

        // Without the limit anvil writes the whole state of each older block to disk, which takes tens of gigabytes.
        AnvilProcess anvil = await AnvilProcess.StartAsync(["--prune-history", "512", .. arguments]);
        JsonElement genesis = await anvil.AskAsync("eth_getBlockByNumber", ["0x0", false]);
        _beginning ??= new Beginning(
            genesis.GetProperty("baseFeePerGas").GetString()!,
            (await anvil.AskAsync("eth_getCode", [Create2Deployer, "latest"])).GetString()!,
            (await anvil.AskAsync("anvil_getAutomine", [])).GetBoolean());
        return anvil;
    }

    /// <summary>Takes back a process that its test no longer uses.</summary>
    public void Return(AnvilProcess anvil) => _idle.Push(anvil);

    // anvil_reset empties blocks and state. The other calls restore what it keeps or forgets.
    private static async Task ResetAsync(AnvilProcess anvil, Beginning beginning)
    {
        (string Method, JsonArray Parameters)[] steps =
        [
            ("anvil_dropAllTransactions", []),
            ("anvil_removeBlockTimestampInterval", []),
            ("anvil_setNextBlockBaseFeePerGas", [beginning.BaseFee]),
            ("anvil_reset", []),
            ("anvil_setNextBlockBaseFeePerGas", [beginning.BaseFee]),
            ("anvil_setCode", [Create2Deployer, beginning.DeployerCode]),
            ("evm_setAutomine", [beginning.MinesAtOnce]),
            ("evm_setTime", [TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()]),
        ];
        foreach ((string method, JsonArray parameters) in steps)
        {
            await anvil.AskAsync(method, parameters);
        }
    }

    private sealed record Beginning(string BaseFee, string DeployerCode, bool MinesAtOnce);
}
