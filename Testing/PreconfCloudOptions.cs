using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace Cloud.Testing;

/// <summary>How a whole chain in one process is set up.</summary>
public sealed record PreconfCloudOptions
{
    /// <summary>The rollup, where the data folder has none yet; null for <see cref="Quick"/> on a temporary folder and for the plan's own defaults on another.</summary>
    public RollupPlan? Plan { get; init; }

    /// <summary>Everything that has to survive; null for a temporary folder that goes with the chain.</summary>
    public string? DataFolder { get; init; }

    /// <summary>The gateway's address; port 0 takes a free one.</summary>
    public string Listen { get; init; } = "http://127.0.0.1:0";

    /// <summary>L1's JSON-RPC; null for an L1 of its own.</summary>
    public Uri? L1 { get; init; }

    /// <summary>
    /// In what a new L1 of the chain's own behaves like Ethereum; null for a plain one. Unless <see cref="Plan"/> says
    /// otherwise, the rollup then has the proof window of <c>cloud deploy</c>.
    /// </summary>
    public L1Habits? L1Habits { get; init; }

    /// <summary>Where L1 is asked when <see cref="L1"/> does not answer, best first.</summary>
    public IReadOnlyList<Uri> L1Fallbacks { get; init; } = [];

    /// <summary>A folder, or the address of an Azure Blob container, that keeps the blobs of all checkpoints; null for the data folder alone.</summary>
    public string? Blobs { get; init; }

    /// <summary>The beacon node of <see cref="L1"/>; null for the same address.</summary>
    public Uri? L1Beacon { get; init; }

    /// <summary>Who pays for the deployment on <see cref="L1"/>; null for the account that has all the money on development chains.</summary>
    public IL1Signer? Payer { get; init; }

    /// <summary>What seals the keys in the data folder; null for keys that lie open in a file which only its owner may read.</summary>
    public string? KeyPassword { get; init; }

    /// <summary>Funded accounts; the first ten are those that wallets and development tools know.</summary>
    public int Accounts { get; init; } = 10;

    /// <summary>Whether the accounts get their money by deposits on an L1 of the chain's own, as users do; the start waits for it. Otherwise they have it at genesis.</summary>
    public bool FundThroughInbox { get; init; }

    /// <summary>Time between flashblocks.</summary>
    public TimeSpan FlashblockInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Whether requests to <see cref="PreconfCloud.L1"/> go through a proxy that can fail them.</summary>
    public bool WithL1Faults { get; init; }

    /// <summary>With <see cref="WithL1Faults"/>: the first value of <see cref="L1FaultProxy.BlobBaseFee"/>.</summary>
    public UInt256? L1BlobBaseFee { get; init; }

    /// <summary>What is logged to the console at least.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Warning;

    /// <summary>The node's settings by name, such as <c>Silo:CollectsFees</c>; null for the defaults.</summary>
    public IReadOnlyDictionary<string, string?>? Settings { get; init; }

    /// <summary>How many silos run behind the gateway, in <see cref="PreconfCloud.Cluster"/>; 0 for none.</summary>
    /// <remarks>A cluster has a temporary folder, so <see cref="DataFolder"/> must be null.</remarks>
    public int Silos { get; init; }

    /// <summary>Gives a silo, by its number, settings that count before <see cref="Settings"/>.</summary>
    public Func<int, IReadOnlyDictionary<string, string?>>? SiloSettings { get; init; }

    /// <summary>Changes the host before it is built; null for nothing.</summary>
    public Action<WebApplicationBuilder>? Configure { get; init; }

    /// <summary>Told of each step of the start; null for nobody.</summary>
    public Action<string>? Progress { get; init; }

    /// <summary>Short epochs, for tests: a transaction is on L1 after twenty seconds or so, and proven within a minute. Shorter slots or chunks would be missed on a busy machine.</summary>
    public static RollupPlan Quick { get; } = new()
    {
        L1Slot = TimeSpan.FromSeconds(1),
        Chunk = TimeSpan.FromSeconds(2),
        EpochSlots = 2,
        ProofWindow = LocalProofWindow,
        WithdrawalDelay = TimeSpan.FromSeconds(10),
    };

    /// <summary>So many epochs that a chain on its own L1 can be moved forward by years without a prune of what is not proven yet.</summary>
    public const uint LocalProofWindow = DevNetL1.ProofWindow;
}
