using Cloud.Gateway.Operators;
using Cloud.L1.Client;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Hosting;

/// <summary>How a process that runs a rollup is set up. What belongs to the silo and the gateway in it comes from the configuration.</summary>
public sealed record RollupHostOptions
{
    /// <summary>Everything that has to survive.</summary>
    public required string DataFolder { get; init; }

    /// <summary>The rollup's name among those of the process, which every line of its log carries; empty where it is the only one.</summary>
    public string Name { get; init; } = "";

    /// <summary>The rollup, where the data folder has none yet.</summary>
    public required RollupPlan Plan { get; init; }

    /// <summary>Who pays for a deployment.</summary>
    public required IL1Signer Payer { get; init; }

    /// <summary>Why nothing is paid where <see cref="HasPayerOn"/> is false, with the remedy.</summary>
    internal const string NoPayer = "This process has no payer on L1. Start it with a private key in PRECONF_L1_KEY.";

    /// <summary>Whether nobody named <see cref="Payer"/>, so that it is the account that everybody knows.</summary>
    internal bool HasDefaultPayer { get; init; }

    /// <summary>Shared by all in the process that send with <see cref="Payer"/>.</summary>
    public SendTurn PayerTurn { get; init; } = new();

    /// <summary>L1's JSON-RPC, best first; none for <see cref="OwnL1"/>.</summary>
    public IReadOnlyList<Uri> L1 { get; init; } = [];

    /// <summary>The L1 of this process alone, which the host disposes; null where <see cref="L1"/> names one.</summary>
    public IOwnL1? OwnL1 { get; init; }

    /// <summary>The beacon node of <see cref="L1"/>; null for the same address.</summary>
    public Uri? L1Beacon { get; init; }

    /// <summary>Further beacon nodes, for blobs that <see cref="L1Beacon"/> does not give.</summary>
    public IReadOnlyList<Uri> L1BeaconFallbacks { get; init; } = [];

    /// <summary>The beacon nodes after the first: those that are named, else L1's other HTTP endpoints.</summary>
    internal IReadOnlyList<Uri> FurtherBeacons => L1Beacon is null
        ? [.. L1.Skip(1).Where(static address => address.Scheme is "http" or "https")]
        : L1BeaconFallbacks;

    /// <summary>Puts something between this process and its L1; null for nothing.</summary>
    /// <remarks>Gets the address of L1, and answers with the one to ask in its place.</remarks>
    public Func<Uri, CancellationToken, Task<Uri>>? L1Route { get; init; }

    /// <summary>The connection to <see cref="L1"/> that the rollups of a process share; null for one of its own.</summary>
    public IL1Client? SharedL1 { get; init; }

    /// <summary>How the process takes part. A member or a follower needs <see cref="Peers"/> and a named L1.</summary>
    public Participation Participation { get; init; }

    /// <summary>Gateways of other nodes of the rollup, which the process dials. A user name is an API key.</summary>
    public IReadOnlyList<Uri> Peers { get; init; } = [];

    /// <summary>The rollup that peers and the data folder must have; null for none, which a new folder allows only
    /// on a development L1.</summary>
    public Address? Rollup { get; init; }

    /// <summary>The gateway's address; port 0 takes a free one.</summary>
    public required string Listen { get; init; }

    /// <summary>Settings of silo and gateway, which count where no environment variable has them; null for none.</summary>
    public IConfiguration? Settings { get; init; }

    /// <summary>Settings that count before variables; null for none.</summary>
    public IReadOnlyDictionary<string, string?>? Overrides { get; init; }

    /// <summary>The archive, in one of <see cref="Settlement.BlobStores.ArchiveStore.Forms"/>; null for none.</summary>
    /// <remarks>On a public L1 a node with validators needs one.</remarks>
    public string? Blobs { get; init; }

    /// <summary>What seals the keys in the data folder; null for none, which only a development L1 allows.</summary>
    public string? KeyPassword { get; init; }

    /// <summary>Time between flashblocks.</summary>
    public TimeSpan FlashblockInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>What is logged to the console at least.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Warning;

    /// <summary>Changes the host before it is built; null for nothing.</summary>
    public Action<WebApplicationBuilder>? Configure { get; init; }

    /// <inheritdoc cref="SiloOptions.AddProviders"/>
    internal Action<ISiloBuilder>? AddClusterProviders { get; init; }

    /// <summary>The clock of an L1 that another host in the process runs; null for none.</summary>
    internal TimeProvider? L1Clock { get; init; }

    /// <summary>Whether the local L1 of this or another host in the process is realistic; null for none.</summary>
    internal bool? IsLocalL1Realistic
    {
        get => field ?? OwnL1?.IsRealistic;
        init;
    }

    /// <summary>Told of each step of the start; null for nobody.</summary>
    public Action<string>? Progress { get; init; }

    /// <summary>Opens the connections to peers and builder that a customer has named; null for any address.</summary>
    internal Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <summary>Lets a host's joins check and pay one at a time, so that no two pay for the same seat.</summary>
    internal SemaphoreSlim JoinTurn { get; init; } = new(1);

    /// <summary>Which API keys may use <see cref="Payer"/>.</summary>
    internal PayerAccess PayerAccess { get; init; } = PayerAccess.Usual;

    /// <summary>The validators that all nodes of this process have in a rollup; null for a single node.</summary>
    internal Func<Address, IEnumerable<Address>>? HostValidators { get; init; }

    /// <summary>Anybody could empty the default payer, so it is neither used nor named on a public L1.</summary>
    internal bool HasPayerOn(ulong l1ChainId) => !HasDefaultPayer || RollupPlan.IsDevelopmentChain(l1ChainId);
}
