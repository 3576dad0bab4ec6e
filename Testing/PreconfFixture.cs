using Cloud.Silo.Hosting;
using Cloud.Testing.Clusters;
using Cloud.Testing.Dev;
using Nethereum.Web3;
using Nethereum.Web3.Accounts;
using Orleans.TestingHost;

namespace Cloud.Testing;

/// <summary>A <see cref="DevChain"/> for xunit's <c>IClassFixture</c>, on Orleans' test cluster.</summary>
/// <remarks>It starts in its constructor, because xunit 2 and 3 share no interface for an asynchronous start.</remarks>
public sealed class PreconfFixture : DevChain, IDisposable
{
    private static readonly Lazy<ReadyFolder> Ready =
        new(static () => Task.Run(static () => ReadyFolder.DeployAsync(Plan, default)).GetAwaiter().GetResult());

    private int _newestAccount;

    /// <summary>Starts the chain.</summary>
    public PreconfFixture()
        : base(Ready.Value, StartSiloAsync)
    {
        _newestAccount = Accounts.Length;
        try
        {
            Task.Run(() => OpenAsync(AnyPort, default)).GetAwaiter().GetResult();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>A client that signs for an account which no test has used.</summary>
    /// <param name="ether">Its balance.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<Web3> NewAccountAsync(decimal ether, CancellationToken cancellationToken = default)
    {
        TestAccount account = TestAccount.Of(Interlocked.Increment(ref _newestAccount));
        await SetBalanceAsync($"{account.Address}", Web3.Convert.ToWei(ether), cancellationToken).ConfigureAwait(false);
        return new Web3(new Account(account.PrivateKey, ChainId), RpcUrl.ToString());
    }

    /// <summary>Stops the chain, and deletes its files.</summary>
    public void Dispose() => Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();

    private static async Task<DevHost> StartSiloAsync(RollupHostOptions options, CancellationToken token)
    {
        TestClusterBuilder builder = new(initialSilosCount: 1);
        builder.Options.InitializeClientOnDeploy = builder.Options.ConfigureFileLogging = false;
        TestCluster cluster = builder.Build();
        RollupSiloHandle silo = new();
        cluster.CreateSiloAsync = async (_, _) =>
        {
            await silo.StartAsync(options, token).ConfigureAwait(false);
            return silo;
        };
        await cluster.DeployAsync(token).ConfigureAwait(false);
        return new DevHost(silo.Host, [silo, cluster]);
    }
}
