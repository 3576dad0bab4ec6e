using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;

namespace Cloud.Testing.Dev;

/// <summary>A deployed rollup with L1's state, from which all development chains of a process start.</summary>
/// <remarks>Its few files are in memory, so nothing has to delete them when the process ends.</remarks>
internal sealed class ReadyFolder(RollupPlan plan, (string Name, byte[] Content)[] files)
{
    internal RollupPlan Plan => plan;

    internal static async Task<ReadyFolder> DeployAsync(RollupPlan plan, CancellationToken token)
    {
        // The node needs it next, and a deployment leaves a CPU free. If it fails, the first use says why.
        _ = Task.Run(Kzg.EnsureLoaded, token);
        plan = FundedAccounts.AddTo(plan, TestAccount.WellKnownCount, throughInbox: false);
        string folder = Directory.CreateTempSubdirectory("preconf-dev-").FullName;
        try
        {
            await using (HostL1 l1 = new(OptionsOf(plan, folder, new DevNetL1()), peerClock: null))
            {
                await l1.OpenAsync(deployment: null, new SiloOptions(), hasSnapshots: false, token);
                RollupKeys keys =
                    RollupKeys.LoadOrCreate(Path.Combine(folder, RollupKeys.FileName), plan.CommitteeSize);
                await l1.DeployAsync(keys, prover: null, rest: TimeSpan.Zero, token);
            }

            return new ReadyFolder(plan, [.. Read(folder)]);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    internal static RollupHostOptions OptionsOf(RollupPlan plan, string folder, DevNetL1 l1) =>
        new() { DataFolder = folder, Plan = plan, Payer = LocalL1.Rich, OwnL1 = l1, Listen = DevChain.AnyPort };

    internal void WriteTo(string folder)
    {
        foreach ((string name, byte[] content) in files)
        {
            string file = Path.Combine(folder, name);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllBytes(file, content);
        }
    }

    private static IEnumerable<(string, byte[])> Read(string folder) =>
        Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .Select(file => (Path.GetRelativePath(folder, file), File.ReadAllBytes(file)));
}
