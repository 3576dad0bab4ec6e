using System.Text.RegularExpressions;
using Cloud.Execution.State;

namespace Cloud.Silo;

/// <summary>How a silo runs. Bound from the section <c>Silo</c>.</summary>
public sealed partial class SiloOptions
{
    /// <summary>The configuration section.</summary>
    public const string Section = "Silo";

    /// <summary>The folder for journals, world state and local grain storage. It belongs to one process at a time.</summary>
    public string DataFolder { get; set; } = "data";

    /// <summary>What this process does.</summary>
    public SiloRole Role { get; set; } = SiloRole.Both;

    /// <summary>Silos of one cluster share it. Two clusters on one store would be two signers.</summary>
    public string ClusterId { get; set; } = "local";

    /// <summary>Names what outlives a cluster, such as stored grain state.</summary>
    public string ServiceId { get; set; } = "preconf-cloud";

    /// <summary>Where grains keep their state. By default <see cref="StorageConnection"/> decides.</summary>
    /// <remarks>A silo that ignored its cluster's store would sign alone with the cluster's keys.</remarks>
    public GrainStorageKind GrainStorage
    {
        get => field != GrainStorageKind.Local || string.IsNullOrWhiteSpace(StorageConnection) ? field
            : AzureConnection().IsMatch(StorageConnection) ? GrainStorageKind.Azure
            : GrainStorageKind.PostgreSql;
        set;
    } = GrainStorageKind.Local;

    /// <summary>For PostgreSQL: the connection string. For Azure: the URL of the storage account's blobs, used with the process's managed identity, or a connection string.</summary>
    public string StorageConnection { get; set; } = "";

    /// <summary>How long a request to a cluster's store may take before it is tried anew, 1 s to 1 min.</summary>
    public TimeSpan StorageTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether to use a PostgreSQL database that can lose writes which it has acknowledged.</summary>
    public bool AcceptsLostWrites { get; set; }

    /// <summary>Whether to accept transactions although the second provers dispute the chain.</summary>
    public bool IgnoresDisputes { get; set; }

    /// <summary>The TCP port between silos, 1 to 65535; by default 11111 in a cluster, and a free one on loopback where there is one process only.</summary>
    public int? SiloPort { get; set; }

    /// <summary>The TCP port for clients of a cluster, 1 to 65535; 30000 by default. One process alone opens none.</summary>
    public int? ClientPort { get; set; }

    /// <summary>The IP address at which other processes reach this silo, where it is not its own, as behind a platform's ingress; empty for its own.</summary>
    public string AdvertisedAddress { get; set; } = "";

    /// <summary>How often the silos of a cluster ask each other whether they live, 200 ms to 1 min. One that does not answer twice is taken for dead, and others take over its work; one with validators after a quarter of one already, where all others answer.</summary>
    public TimeSpan ProbeInterval { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a silo with validators may be silent, in probe intervals: 0.4 s by default, so that others build again within a second where it stands still.</summary>
    internal const double PatienceInProbes = 0.2;

    /// <summary>Most that a unit of gas may cost on L1, in gwei, for evidence against validators that contradict themselves; 0 sends none. Above it the evidence waits.</summary>
    public uint EvidenceMaxGwei { get; set; } = 100;

    /// <summary>Most that a unit of gas may cost on L1, in gwei, for checkpoints. Above it they wait.</summary>
    public uint CheckpointMaxGwei { get; set; } = 2000;

    /// <summary>Most that a unit of blob gas may cost on L1, in gwei, for checkpoints.</summary>
    public uint CheckpointMaxBlobGwei { get; set; } = 3000;

    /// <summary>Least tip on L1 for a unit of gas, in gwei. The tip follows the market between the two bounds.</summary>
    public decimal MinTipGwei { get; set; } = 0.001m;

    /// <summary>Highest tip on L1 in gwei, but for a replacement that a higher base fee forces.</summary>
    public decimal MaxTipGwei { get; set; } = 10;

    /// <summary>Whether this installation posts locked checkpoints on L1 also where their proposers, and those of the next slot, are not its own. It costs what posting costs; its own proposers always post what is missing before them.</summary>
    public bool PublishesForOthers { get; set; }

    /// <summary>
    /// How long locked checkpoints that have not paid for their posting wait for more. Null for three quarters of the
    /// backlog's bound, which is the most, but two slots below the bound at least. On a development chain that is not
    /// realistic, null is zero.
    /// </summary>
    public TimeSpan? MaxPostDelay { get; set; }

    /// <summary>Whether the keeper brings the vault's fees to L1 and has the treasury pay them out.</summary>
    public bool CollectsFees { get; set; } = true;

    /// <summary>Whether this installation reports other parties' absent validators on L1, and removes them.</summary>
    public bool ReportsAbsent { get; set; } = true;

    /// <summary>How long the chain may go without a block, and L1 without a checkpoint, where nobody uses it, up to a day; zero for a checkpoint in each slot. It goes on with the next transaction. An hour where a process hosts many rollups.</summary>
    /// <remarks>It is for a new rollup, and for one whose genesis file has no such time.</remarks>
    public TimeSpan LongestRest { get; set; }

    /// <summary>Address of a fund on L1 that pays for checkpoints, see <c>cloud reward</c>. This installation then has it pay for those that it posted, whenever an epoch is proven; empty for none.</summary>
    public string PublicationFund { get; set; } = "";

    /// <summary>How many of the newest blocks keep transactions, receipts and logs, from 64; 0 for all.</summary>
    public int BlockHistory { get; set; }

    /// <summary>For how many settled blocks the state can be read, called and traced, from 64.</summary>
    public int StateHistory { get; set; } = new WorldStateOptions().HistoryBlocks;

    /// <summary>Whether the state of every block is kept from now on, whatever <see cref="StateHistory"/> says.</summary>
    public bool Archive { get; set; }

    /// <summary>Who gets the tips of the slots that validators here propose; empty for the proposer's key.</summary>
    public string FeeRecipient { get; set; } = "";

    /// <summary>
    /// Whether each validator executes every chunk on a fork of its own before it attests. Otherwise the validators of
    /// a process share one execution besides the builder's.
    /// </summary>
    public bool Isolated { get; set; }

    /// <summary>Whether other processes share this one's grain storage.</summary>
    public bool IsClustered => HasSharedStore || AddProviders is not null;

    /// <summary>Whether the grain storage is a service outside of the process.</summary>
    internal bool HasSharedStore => GrainStorage is GrainStorageKind.PostgreSql or GrainStorageKind.Azure;

    /// <summary>Adds membership and storage for a cluster inside one process; null for any other.</summary>
    internal Action<ISiloBuilder>? AddProviders { get; set; }

    [GeneratedRegex(
        @"\A\s*https?://|(\A|;)\s*(AccountName|BlobEndpoint|UseDevelopmentStorage)=", RegexOptions.IgnoreCase)]
    private static partial Regex AzureConnection();
}
