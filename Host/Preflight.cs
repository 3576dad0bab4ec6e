using System.Net.Sockets;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Inputs;
using Cloud.Gateway;
using Cloud.L1.Keys;
using Cloud.Protocol.Batches;
using Cloud.Silo.Hosting;

namespace Cloud.Host;

/// <summary>What is said before anything is started or deployed: mistakes in options, variables and files.</summary>
internal static class Preflight
{
    private const string PayerVariable = "PRECONF_L1_KEY";

    private static IConfiguration Variables { get; } = new ConfigurationBuilder().AddEnvironmentVariables().Build();

    /// <summary>What to do about a port that somebody else has.</summary>
    public const string PortRemedy = "stop the program that uses the port, or choose another address with --listen";

    public static string PortTaken(string listen, string why) => $"the gateway cannot listen on {listen}: {why}";

    /// <summary>The key that pays on a named L1.</summary>
    public static KeyResult ReadPayer() => LocalSigner.FromEnvironment(PayerVariable, Environment.GetEnvironmentVariable);

    /// <summary>A variable that looks like a setting and is none; null where there is none such.</summary>
    public static string? FindIgnored() => HostSettings.FindUnknown(Variables);

    /// <summary>The settings of the process: a variable wins over the file.</summary>
    public static IConfiguration WithVariables(IConfiguration? file) => file is null
        ? Variables
        : new ConfigurationBuilder().AddConfiguration(file).AddConfiguration(Variables).Build();

    /// <summary>Finds the first mistake; null for none.</summary>
    public static (string What, string Remedy)? Check(RunOptions options)
    {
        if (TypedUrl.Http(options.Listen) is null)
        {
            return ($"--listen is not an http address: {options.Listen}", $"give one such as {RunOptions.DefaultListen}");
        }

        RunOptions forTests = new() { Data = RunCommand.DefaultData().FullName, Listen = options.Listen, Dev = true };
        if (options.Dev && forTests != options with
        {
            SecondProver = false,
            Settings = null,
            L1Fallbacks = forTests.L1Fallbacks,
            L1BeaconFallbacks = forTests.L1BeaconFallbacks,
        })
        {
            return ("--dev has its own L1 and timetable, and keeps no data", "give it only --listen and --second-prover");
        }

        if (options.Report is not null && options.Duration is null)
        {
            return ("--report needs --duration", "say how long to send, such as --duration 120s");
        }

        if ((CheckPeers(options) ?? CheckBuilder(options)) is { } misuse)
        {
            return misuse;
        }

        if (options.SecondProver && options.L1 is not null)
        {
            return (
                "--second-prover is for the local L1, because its key is public",
                $"name your own with {Cli.CommandLine.Launcher.Cli} deploy --second-prover, and run preconf-prover");
        }

        if (options.L1Habits is not null && options.L1 is not null)
        {
            return ("--realistic-l1 is for the local L1, and --l1 names another one", "leave one of the two out");
        }

        if (options.Rollups is not null && (options.L1 is null || options.HasLoad))
        {
            return options.L1 is null ? ("--rollups needs --l1", "name the L1 on which the rollups are") : ("--rollups sends no load", "leave --demo, --tps and --duration out, and send with cloud load");
        }

        if (options.Plan.Check() is { IsEmpty: false } faults)
        {
            return ($"these timing options do not fit together: {string.Join(" ", faults)}", "change --slot, --chunk, --l1-block, --l1-reserve, --profile or --committee");
        }

        IConfiguration settings = WithVariables(options.Settings);
        if (GatewaySettings.FaultIn(settings) is { } setting)
        {
            return (setting, "correct it in the file of --config, or the environment variable of that name, with __ in place of each colon");
        }

        // Without a key the account pays that has all the money on development chains. A key that is none is another matter.
        if (options.L1 is not null && Environment.GetEnvironmentVariable(PayerVariable) is { Length: > 0 } && ReadPayer() is KeyResult.Refused unusable)
        {
            return (unusable.Message, $"correct {PayerVariable}, or unset it on a development chain");
        }

        // The commonest mistake.
        if (options.Endpoint is { Port: not 0 } endpoint)
        {
            try
            {
                using TcpListener probe = new(endpoint);
                probe.Start();
            }
            catch (SocketException e)
            {
                return (PortTaken(options.Listen, e.Message), PortRemedy);
            }
        }

        return null;
    }

    /// <summary>Reads the password that seals the rollup's keys; null where there is none.</summary>
    public static (string What, string Remedy)? ReadPassword(RunOptions options, out string? password)
    {
        password = Environment.GetEnvironmentVariable(KeystoreFile.PasswordVariable) is { Length: > 0 } set ? set : null;
        if (options.PasswordFile is not { } file)
        {
            return null;
        }

        try
        {
            password = KeystoreFile.PasswordIn(File.ReadAllText(file));

            // The decoder gives one sign for all bytes that are not UTF-8, and zeros for UTF-16 without a mark.
            bool isExact = !password.AsSpan().ContainsAny('\ufffd', '\0');
            if (!isExact && !RollupKeys.IsSealed(Path.Combine(options.Data, RollupKeys.FileName)))
            {
                return (
                    $"{file} is not in UTF-8: other passwords could decrypt the keys",
                    "save the file as UTF-8, and try again");
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return ($"the password cannot be read: {exception.Message}", "name a file that this user may read with --password-file");
        }

        return password.Length > 0 ? null : ($"{file} holds no password", $"write one into it, or leave --password-file out and set {KeystoreFile.PasswordVariable}");
    }

    private static (string What, string Remedy)? CheckBuilder(RunOptions options) => options switch
    {
        { Builder: null } => null,
        { Rollups: not null } => ("--builder is for one rollup", "use PUT /operator/v1/rollups/NAME/builder"),
        { Ingest: IngestMode.Certified } => (
            "--builder and --ingest certified exclude each other: certified batches order the transactions",
            "leave one of the two out"),
        _ => null,
    };

    private static (string What, string Remedy)? CheckPeers(RunOptions options)
    {
        string flag = options.Join is null ? "--follow" : "--join";
        return options switch
        {
            { Follow: null, Join: null, Rollup: not null } =>
                ("--rollup needs --follow or --join", "name a gateway of that rollup, or leave --rollup out"),
            { Follow: null, Join: null } => null,
            { Follow: not null, Join: not null } =>
                ("--follow and --join exclude each other", "give --join to sign with validators, or else --follow"),
            { L1: null } => (
                $"{flag} needs --l1: the node checks what its peers send against L1",
                "name the rollup's L1; a node with a local L1 prints its address at the start"),
            { Rollups: not null } =>
                ($"{flag} is for one rollup", $"a host does that for POST /operator/v1/rollups/NAME/{flag[2..]}"),
            { HasLoad: true } =>
                ($"{flag} sends no load", "leave --demo, --tps and --duration out, and send with cloud load"),
            _ => null,
        };
    }
}
