using System.Net;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Plans;
using Cloud.L1.Transactions;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Time;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;

namespace Cloud.Host;

/// <summary>What the command line asks for.</summary>
internal sealed record RunOptions
{
    /// <summary>Where the gateway is unless told otherwise, which is also where <c>./cloud</c> looks for it.</summary>
    public const string DefaultListen = "http://127.0.0.1:8080";

    public required string Data { get; init; }

    public required string Listen { get; init; }

    /// <summary>The folder with the rollups where the process hosts several.</summary>
    public string? Rollups { get; init; }

    /// <summary>The gateways of a rollup to follow.</summary>
    public IReadOnlyList<Uri>? Follow { get; init; }

    /// <summary>The gateways of a rollup whose committee to join.</summary>
    public IReadOnlyList<Uri>? Join { get; init; }

    /// <summary>The rollup that those gateways must run.</summary>
    public Address? Rollup { get; init; }

    public Participation Participation =>
        Join is not null ? Participation.Member : Follow is not null ? Participation.Follower : Participation.Founder;

    public Uri? Builder { get; init; }

    public string? BuilderSecret { get; init; }

    /// <summary>The settings that the builder's options stand for; null without any.</summary>
    public Dictionary<string, string?>? BuilderSettings => new Dictionary<string, string?>
    {
        ["Silo:Builder:Url"] = Builder?.AbsoluteUri,
        ["Silo:Builder:SecretFile"] = BuilderSecret,
    }.Where(static setting => setting.Value is not null).ToDictionary() is { Count: > 0 } given ? given : null;

    public Uri? L1 { get; init; }

    /// <summary>Where L1 is asked when the first address does not answer, best first.</summary>
    public IReadOnlyList<Uri> L1Fallbacks { get; init; } = [];

    /// <summary>In what a new local L1 behaves like Ethereum; null for a plain one.</summary>
    public L1Habits? L1Habits { get; init; }

    public Uri? L1Beacon { get; init; }

    /// <summary>Where blobs are asked for when the first beacon node does not give them, best first.</summary>
    public IReadOnlyList<Uri> L1BeaconFallbacks { get; init; } = [];

    /// <summary>Where the blobs of all checkpoints are kept for ever.</summary>
    public string? Blobs { get; init; }

    public string? PasswordFile { get; init; }

    public int? Committee { get; init; }

    public TimingProfile? Profile { get; init; }

    public TimeSpan? Slot { get; init; }

    public TimeSpan? Chunk { get; init; }

    public TimeSpan? L1Block { get; init; }

    public int? ProofWindow { get; init; }

    public int? MaxGas { get; init; }

    public int? MaxData { get; init; }

    public int? MaxBlobs { get; init; }

    public TimeSpan? MaxBacklog { get; init; }

    public IngestMode? Ingest { get; init; }

    public TimeSpan? BatchInterval { get; init; }

    public BatchScheme? BatchScheme { get; init; }

    public TimeSpan? L1Reserve { get; init; }

    public TimeSpan? Flashblock { get; init; }

    /// <summary>Whether a new rollup's proofs need <see cref="LocalSecondProver"/>.</summary>
    public bool SecondProver { get; init; }

    /// <summary>Whether the process is a <see cref="DevRun"/>.</summary>
    public bool Dev { get; init; }

    public bool Demo { get; init; }

    public TimeSpan? Duration { get; init; }

    public int? Rate { get; init; }

    public int? ProgramSeed { get; init; }

    public string? Report { get; init; }

    /// <summary>Settings of silo and gateway from a file; null for none.</summary>
    public IConfiguration? Settings { get; init; }

    /// <summary>Whether there is a load at all.</summary>
    public bool HasLoad => Demo || Duration is not null || Rate is not null || ProgramSeed is not null;

    /// <summary>The rollup that a folder without one gets.</summary>
    public RollupPlan Plan
    {
        get
        {
            RollupPlan plan = L1 is null ? DevNetL1.PlanWith(DevNetL1.Plan, L1Habits) : RollupPlan.On(L1Block ?? RollupPlan.EthereumSlot);
            plan = ProofWindow is { } epochs ? plan with { ProofWindow = (uint)epochs } : plan;
            plan = Chunk is { } chunk ? plan with { Chunk = chunk } : plan;
            return (SecondProver ? LocalSecondProver.AddTo(plan) : plan) with
            {
                Profile = Profile ?? plan.Profile,
                L1Slot = L1Block ?? plan.L1Slot,
                Slot = Slot ?? plan.Slot,
                CommitteeSize = Committee ?? plan.CommitteeSize,
                Ingest = Ingest ?? plan.Ingest,
                BatchInterval = BatchInterval,
                BatchScheme = BatchScheme,
                L1Reserve = L1Reserve,
                MaxBacklog = MaxBacklog ?? plan.MaxBacklog,
                Capacity = plan.Capacity.With(MaxGas, MaxData, MaxBlobs),
            };
        }
    }

    /// <summary>The gateway's endpoint where it is an IP address or this machine; null for a name that only the server resolves.</summary>
    public IPEndPoint? Endpoint =>
        !Uri.TryCreate(Listen, UriKind.Absolute, out Uri? address) ? null
        : IPAddress.TryParse(address.Host.Trim('[', ']'), out IPAddress? ip) ? new IPEndPoint(ip, address.Port)
        : address.IsLoopback ? new IPEndPoint(IPAddress.Loopback, address.Port)
        : null;

    /// <summary>What a folder's rollup has otherwise than the options ask for.</summary>
    public (string Option, string Has)? DifferenceTo(RollupDeployment deployment) =>
        ProofWindow is { } epochs && epochs != deployment.ProofWindow
            ? ("--proof-window", $"a proof window of {deployment.ProofWindow} epochs")
            : DifferenceTo(deployment.Genesis);

    /// <summary>The same for the values of its genesis file.</summary>
    public (string Option, string Has)? DifferenceTo(GenesisConfig genesis)
    {
        ConsensusTiming timing = genesis.Timing;
        return Committee is { } committee && committee != genesis.Committee.CommitteeSize ? ("--committee", $"a committee of {genesis.Committee.CommitteeSize}")
            : Profile is { } profile && profile != timing.Profile ? ("--profile", $"the {timing.Profile.ToString().ToLowerInvariant()} profile")
            : Slot is { } slot && slot != timing.Slot ? ("--slot", $"slots of {timing.Slot.TotalSeconds} s")
            : Chunk is { } chunk && chunk != timing.Chunk ? ("--chunk", $"chunks of {timing.Chunk.TotalSeconds} s")
            : L1Block is { } block && block != timing.L1Slot ? ("--l1-block", $"L1 blocks of {timing.L1Slot.TotalSeconds} s")
            : Ingest is { } ingest && ingest != genesis.Ingest ? ("--ingest", $"{genesis.Ingest.ToString().ToLowerInvariant()} ingest")
            : genesis.Batches is null && (BatchInterval is not null || BatchScheme is not null) ? (BatchInterval is null ? "--batch-signatures" : "--batch-interval", "no batches")
            : BatchInterval is { } interval && interval != genesis.Batches?.Interval ? ("--batch-interval", $"batches every {genesis.Batches?.Interval.TotalMilliseconds} ms")
            : BatchScheme is { } scheme && scheme != genesis.Batches?.Scheme ? ("--batch-signatures", $"certificates of {genesis.Batches?.Scheme.ToString().ToLowerInvariant()}")
            : MaxBacklog is { } bound && Math.Ceiling(bound / timing.Slot) != (genesis.Backlog?.MaxSlots ?? 0)
                ? ("--max-backlog", $"a backlog of at most {genesis.Backlog?.MaxSlots ?? 0} slots")
            : MaxGas is { } gas && Limits(gas, null).GasLimit != genesis.GasLimit ? ("--max-gas", $"blocks of {genesis.GasLimit} gas")
            : MaxBlobs is { } blobs && blobs != genesis.SlotLimits.Blobs ? ("--max-blobs", $"slots of {genesis.SlotLimits.Blobs ?? BlobSidecar.MaxBlobs} blobs")
            : MaxData is { } data && Limits(null, data).SlotLimits.DataBytes != genesis.SlotLimits.DataBytes ? ("--max-data", $"slots of {genesis.SlotLimits.DataBytes} bytes")
            : null;

        GenesisConfig Limits(int? megagas, int? kilobytes) => new RollupCapacity().With(megagas, kilobytes, genesis.SlotLimits.Blobs).ApplyTo(genesis);
    }
}
