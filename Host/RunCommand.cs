using System.CommandLine;
using System.CommandLine.Help;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Plans;
using Cloud.L1.Keys;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Time;
using Cloud.Settlement.BlobStores;
using Cloud.Testing.L1;

namespace Cloud.Host;

/// <summary>The program's options. Each can also come from a variable or a file: see <see cref="SettingSources"/>.</summary>
internal sealed class RunCommand : RootCommand
{
    private readonly Option<DirectoryInfo> _data = new("--data") { Description = "Folder for all persistent data: journal, state, slashing-protection database, keys and the local L1", DefaultValueFactory = _ => DefaultData() };
    private readonly Option<DirectoryInfo?> _rollups = new("--rollups") { Description = "Host every rollup whose data folder is in this one, each at /NAME/ and at host names that begin with NAME, and allow adding others at run time; needs --l1, and --data is not used" };
    private readonly Option<string> _listen = new("--listen") { Description = "Address that the gateway listens on; loopback by default", DefaultValueFactory = _ => RunOptions.DefaultListen };
    private readonly Option<IReadOnlyList<Uri>?> _l1 = new("--l1")
    {
        Description = "L1's JSON-RPC URL; a comma-separated list is tried in order (default: start a local L1). The paying key is in the variable PRECONF_L1_KEY",
        CustomParser = OptionValues.Servers,
    };

    private readonly Option<IReadOnlyList<Uri>?> _follow = new("--follow")
    {
        Description = "Follow the rollup of these gateways, separated by commas: execute and serve its chain without "
            + "a key. Needs --l1",
        CustomParser = OptionValues.Servers,
    };

    private readonly Option<IReadOnlyList<Uri>?> _join = new("--join")
    {
        Description = "Join the committee of these gateways' rollup with the data folder's validators, see cloud join. "
            + "Needs --l1",
        CustomParser = OptionValues.Servers,
    };

    private readonly Option<Address?> _rollup = new("--rollup")
    {
        Description = "Address of the rollup contract to follow or join; a first start on a public L1 needs it",
        CustomParser = OptionValues.Account,
    };

    private readonly Option<Uri?> _builder = new("--builder")
    {
        Description = "Engine API of an external block builder that orders this node's chunks. Needs --builder-secret",
        CustomParser = OptionValues.Server,
    };

    private readonly Option<FileInfo?> _builderSecret = new("--builder-secret")
    {
        Description = "File with the Engine API's JWT secret: 32 bytes in hex",
    };

    private readonly Option<bool> _secondProver = new("--second-prover")
    {
        Description = "Let the proofs of a new rollup on the local L1 need preconf-prover, and run that too",
    };

    private readonly Option<bool> _dev = new("--dev")
    {
        Description = "Run a chain for tests, with snapshots, time travel and cheats. Nothing is kept. Of the other "
            + "options it takes --listen and --second-prover",
    };

    private readonly Option<bool> _realisticL1 = new("--realistic-l1")
    {
        Description = "Make a new local L1 behave like Ethereum: finality after 64 blocks, the proof window of cloud deploy, "
            + "Amsterdam's headers from block 128, and history that expires after 8,192 blocks",
    };

    private readonly Option<IReadOnlyList<Uri>?> _l1Beacon = new("--l1-beacon", "--beacon")
    {
        Description = "Beacon node of the L1, for blobs; a comma-separated list is tried in order (default: as --l1)",
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = OptionValues.HttpServers,
    };

    private readonly Option<string?> _blobs = new("--blobs")
    {
        Description = $"The archive, from which a lost node is restored: {ArchiveStore.Forms}. "
            + "A node with validators needs one on a public L1",
    };

    private readonly Option<FileInfo?> _passwordFile = new("--password-file") { Description = $"File with the password that encrypts the keys in the data folder (default: the variable {KeystoreFile.PasswordVariable}; a public L1 needs one of them)" };
    private readonly Option<int?> _committee = new("--committee") { Description = "Members of the committee of a new rollup, 1 to 128 (default: 4)", CustomParser = result => OptionValues.Number(result, PlanRanges.Committee) };
    private readonly Option<TimingProfile?> _profile = new("--profile") { Description = "Timing of a new rollup: continuous, pipelined or sequential (default: continuous)", CustomParser = OptionValues.Profile };
    private readonly Option<TimeSpan?> _slot = new("--slot") { Description = "Slot duration of a new rollup (default: 12s; six L1 blocks with --l1)", CustomParser = OptionValues.Duration };
    private readonly Option<TimeSpan?> _chunk = new("--chunk") { Description = "Duration of a chunk (an L2 block) of a new rollup (default: 1s; up to 6s under a gas target below 6)", CustomParser = OptionValues.Duration };
    private readonly Option<TimeSpan?> _l1Block = new("--l1-block") { Description = "L1's block time (default: 2s; 12s with --l1)", CustomParser = OptionValues.Duration };
    private readonly Option<int?> _proofWindow = new("--proof-window")
    {
        Description = "Epochs in which a new rollup's epoch can be proven; a stake unlocks about that long after its "
            + "exit (default: as cloud deploy; years on the plain local L1)",
        CustomParser = result => OptionValues.Number(result, PlanRanges.ProofWindow),
    };

    private readonly Option<int?> _maxGas = CapacityOptions.MaxGas();
    private readonly Option<int?> _maxData = CapacityOptions.MaxData();
    private readonly Option<int?> _maxBlobs = CapacityOptions.MaxBlobs();
    private readonly Option<TimeSpan?> _maxBacklog = CapacityOptions.MaxBacklog();
    private readonly Option<IngestMode?> _ingest = IngestOptions.Ingest();
    private readonly Option<TimeSpan?> _batchInterval = IngestOptions.BatchInterval();
    private readonly Option<BatchScheme?> _batchSignatures = IngestOptions.BatchSignatures();
    private readonly Option<TimeSpan?> _l1Reserve = new("--l1-reserve") { Description = "With the sequential profile: how long before its end a slot is sent to L1 (default: two L1 blocks, 24s on Ethereum)", CustomParser = OptionValues.Duration };
    private readonly Option<TimeSpan?> _flashblock = new("--flashblock") { Description = "Time between frames of the public flashblock stream (default: 200ms); it does not delay receipts", CustomParser = OptionValues.Duration };
    private readonly Option<bool> _demo = new("--demo") { Description = "Send transfers, token transfers and Uniswap V2 swaps" };
    private readonly Option<TimeSpan?> _duration = new("--duration") { Description = "Send load for this long, wait until all of it is on L1, report and exit", CustomParser = OptionValues.Duration };
    private readonly Option<int?> _rate = new("--tps") { Description = "Transactions per second to send, 1 to 5000 (default: 20)", CustomParser = result => OptionValues.Number(result, 1, 5000) };
    private readonly Option<int?> _programs = new("--programs")
    {
        Description = "Seed of random programs that read what a block offers; they become a quarter of the load",
        CustomParser = result => OptionValues.Number(result, 0, int.MaxValue),
    };

    private readonly Option<FileInfo?> _report = new("--report") { Description = "File for the report as JSON; needs --duration" };

    /// <summary>Makes the command, without an action.</summary>
    public RunCommand()
        : base("Runs a rollup's L1, committee, publisher and gateway in one process until Ctrl-C. After a restart it resumes where it stopped.")
    {
        foreach (Option option in (Option[])[
            _data, _rollups, _follow, _join, _rollup, _listen, _l1, _realisticL1, _l1Beacon, _blobs, _passwordFile,
            _builder, _builderSecret, _secondProver, _dev,
            _committee, _profile, _slot, _chunk, _l1Block, _maxGas, _maxData, _maxBlobs, _proofWindow,
            _maxBacklog, _ingest, _batchInterval, _batchSignatures, _l1Reserve, _flashblock, _demo, _duration, _rate,
            _programs, _report, Config])
        {
            Options.Add(option);
        }
    }

    /// <summary>The file with settings.</summary>
    public Option<FileInfo?> Config { get; } = new("--config")
    {
        Description = $"JSON file with settings: these options by their names, and the sections Silo and Gateway. An option overrides its variable ({SettingSources.VariableOf("--l1-beacon")} for --l1-beacon), which overrides the file",
    };

    /// <summary>The options that a variable or the file can give as well.</summary>
    public IEnumerable<Option> Settings => Options.Where(option => option is not (HelpOption or VersionOption) && option != Config);

    /// <summary>run.sh keeps the data in its checkout, from whichever folder it is started.</summary>
    internal static DirectoryInfo DefaultData() =>
        new(Environment.GetEnvironmentVariable("PRECONF_DEFAULT_DATA") is { Length: > 0 } folder ? folder : "data");

    /// <summary>What a command line without errors asks for.</summary>
    public RunOptions Read(ParseResult arguments)
    {
        IReadOnlyList<Uri> servers = arguments.GetValue(_l1) ?? [];
        IReadOnlyList<Uri> beacons = arguments.GetValue(_l1Beacon) ?? [];
        return new RunOptions
        {
            Data = arguments.GetRequiredValue(_data).FullName,
            Rollups = arguments.GetValue(_rollups)?.FullName,
            Follow = arguments.GetValue(_follow),
            Join = arguments.GetValue(_join),
            Rollup = arguments.GetValue(_rollup),
            Builder = arguments.GetValue(_builder),
            BuilderSecret = arguments.GetValue(_builderSecret)?.FullName,
            Listen = arguments.GetRequiredValue(_listen),
            L1 = servers.Count > 0 ? servers[0] : null,
            L1Fallbacks = [.. servers.Skip(1)],
            L1Habits = arguments.GetValue(_realisticL1) ? new L1Habits() : null,
            L1Beacon = beacons.Count > 0 ? beacons[0] : null,
            L1BeaconFallbacks = [.. beacons.Skip(1)],
            Blobs = arguments.GetValue(_blobs),
            PasswordFile = arguments.GetValue(_passwordFile)?.FullName,
            Committee = arguments.GetValue(_committee),
            Profile = arguments.GetValue(_profile),
            Slot = arguments.GetValue(_slot),
            Chunk = arguments.GetValue(_chunk),
            L1Block = arguments.GetValue(_l1Block),
            ProofWindow = arguments.GetValue(_proofWindow),
            MaxGas = arguments.GetValue(_maxGas),
            MaxData = arguments.GetValue(_maxData),
            MaxBlobs = arguments.GetValue(_maxBlobs),
            MaxBacklog = arguments.GetValue(_maxBacklog),
            Ingest = arguments.GetValue(_ingest),
            BatchInterval = arguments.GetValue(_batchInterval),
            BatchScheme = arguments.GetValue(_batchSignatures),
            L1Reserve = arguments.GetValue(_l1Reserve),
            Flashblock = arguments.GetValue(_flashblock),
            SecondProver = arguments.GetValue(_secondProver),
            Dev = arguments.GetValue(_dev),
            Demo = arguments.GetValue(_demo),
            Duration = arguments.GetValue(_duration),
            Rate = arguments.GetValue(_rate),
            ProgramSeed = arguments.GetValue(_programs),
            Report = arguments.GetValue(_report)?.FullName,
        };
    }

    /// <summary>Parses arguments. By default, a value that begins with @ would name a file of arguments.</summary>
    internal ParseResult ParseLiterally(IReadOnlyList<string> arguments) =>
        Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
}
