using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.L1.Keys;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Cli.Sites;

/// <summary>The folders of a rollup's provers. Each has one key at most, so that it can go to another party.</summary>
internal static class PartyFolders
{
    public const string RiskRemedy = "move each folder of parties/ to its party's machine, and the standby's offline";

    /// <summary>Gives each prover of the plan a folder: the one with its key, or else a new one.</summary>
    public static List<Party> Assign(Site site, RollupDeployment deployment)
    {
        Dictionary<string, Address?> folders = Read(site);
        List<Party> parties = [];
        foreach (ProverRole role in ProverRole.All)
        {
            // A key that is in the standby too runs once.
            foreach (Address key in site.Description.Accounts(role.Field)
                .Where(key => !parties.Exists(known => known.Address == $"{key}")))
            {
                string folder = folders.FirstOrDefault(one => one.Value == key).Key
                    ?? Enumerable.Range(1, int.MaxValue).Select(number => FolderOf(site, role, number))
                        .First(free => folders.TryAdd(free, key));
                parties.Add(new(site.Name, $"{deployment.Genesis.Rollup}", role.Name, $"{key}", site.PublicUrl)
                {
                    Folder = folder,
                });
            }
        }

        return parties;
    }

    public static string FolderOf(Site site, ProverRole role, int number) =>
        Path.Combine(site.Parties, Invariant($"{role.Name}-{number}"));

    /// <summary>The gate sees only addresses. This sees whether their keys still lie beside the node's.</summary>
    /// <returns>A sentence; null if at most one key is here, or if L1 is a development chain.</returns>
    public static string? FindRisk(Site site, ulong l1ChainId)
    {
        // Zero stands for the node's own prover key.
        Address?[] here =
        [
            default(Address),
            .. Read(site).Where(static one => File.Exists(Path.Combine(one.Key, Site.KeyName)))
                .Select(static one => one.Value),
        ];
        RollupSafeguards guards = site.Description.ToPlan().Safeguards;
        ProverSet[] sets = [guards.ProversWith(default), guards.Standby];
        return RollupPlan.IsDevelopmentChain(l1ChainId) ? null
            : sets.Any(set => set.IsEnough([.. PlacesIn(set)]))
                ? "the keys in parties/ are enough for a proof, so whoever takes this machine can take all deposits"
            : sets.SelectMany(PlacesIn).Count() > 1
                ? "several prover keys are on this machine, so whoever takes it can hold all payouts by two vetoes"
            : null;

        IEnumerable<int> PlacesIn(ProverSet set) =>
            set.Provers.Index().Where(one => here.Contains(one.Item)).Select(static one => one.Index);
    }

    /// <summary>Whether all keys may stay on one machine, because L1's ETH has no value.</summary>
    public static bool IsRehearsal(ulong l1ChainId) =>
        l1ChainId is (ulong)L1Network.Sepolia or (ulong)L1Network.Hoodi || RollupPlan.IsDevelopmentChain(l1ChainId);

    private static Dictionary<string, Address?> Read(Site site) => !Directory.Exists(site.Parties) ? []
        : Directory.GetDirectories(site.Parties).Order(StringComparer.Ordinal).ToDictionary(
            static folder => folder, AddressOf);

    private static Address? AddressOf(string folder)
    {
        string key = Path.Combine(folder, Site.KeyName);
        return (File.Exists(key) ? KeystoreFile.AddressOf(DurableFile.Read(key)) : null)
            ?? (Address.TryParse(Party.Load(folder)?.Address, null, out Address named) ? (Address?)named : null);
    }
}
