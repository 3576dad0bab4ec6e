using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;
using Cloud.Silo;
using Cloud.Testing.L1;
using Cloud.Tests;

namespace Cloud.Host.Tests.Fleet;

/// <summary>A host of rollups in a process that a test kills and starts again, on an L1 of its own.</summary>
internal sealed class KilledHost : IAsyncDisposable
{
    private readonly int _port = SiloPorts.FindFree();
    private HostProcess? _process;

    private KilledHost(string folder, LocalL1 l1) => (Folder, L1) = (folder, l1);

    public string Folder { get; }

    public LocalL1 L1 { get; }

    public Uri Address => _process!.Address;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Starts L1 with a block time, which is zero for no blocks. The host does not run yet.</summary>
    public static async Task<KilledHost> CreateAsync(TimeSpan l1Block)
    {
        string folder = Directory.CreateTempSubdirectory("killed-host-").FullName;
        KilledHost host =
            new(folder, await Realistic.StartL1Async(Path.Combine(folder, "l1"), DateTimeOffset.UtcNow, Token));
        await host.L1.RunAsync(l1Block, Token);
        return host;
    }

    public async Task RestartAsync()
    {
        _process?.Dispose();
        _process = new HostProcess(
            Folder,
            _port,
            new Dictionary<string, string>
            {
                ["Gateway__Keys__OperatorKey"] = HostApi.Key,
                ["Silo__Peers__AllowPrivateAddresses"] = "true",
            },
            "--rollups", Path.Combine(Folder, "rollups"), "--l1", L1.Address.ToString(), "--l1-block", "1s",
            "--slot", "4s", "--chunk", "1s");
        await _process.SaidAsync("Create one");
    }

    public void KillNow() => _process!.KillNow();

    /// <summary>The payer's nonce, with the mempool.</summary>
    public async Task<ulong> NonceAsync() =>
        await L1.Client.GetNonceAsync(LocalL1.Rich.Address, BlockTag.Pending, Token);

    /// <summary>The payer's wei.</summary>
    public async Task<UInt256> BalanceAsync() =>
        await L1.Client.GetBalanceAsync(LocalL1.Rich.Address, BlockTag.Latest, Token);

    public async ValueTask DisposeAsync()
    {
        _process?.Dispose();
        await L1.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
