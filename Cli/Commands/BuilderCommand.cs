using System.CommandLine;
using System.Net.Sockets;
using System.Security.Cryptography;
using Cloud.Builder;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Crypto;
using Cloud.Execution.Ordering;
using Cloud.L1.Keys;
using Cloud.Silo;
using Cloud.Silo.Governance;
using Cloud.Silo.Hosting;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud builder</c>: a follower that serves the builder's side of the Engine API.</summary>
internal sealed class BuilderCommand(Terminal terminal)
{
    private readonly Argument<IReadOnlyList<Uri>?> _peers = new("url")
    {
        Description = "Gateways of the rollup, separated by commas",
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = OptionValues.Servers,
    };

    private readonly Option<FileInfo> _secret = new("--secret")
    {
        Description = "File with the JWT secret that the sequencer has in --builder-secret: 32 bytes in hex",
        Required = true,
    };

    private readonly Option<Uri?> _listen = new("--listen")
    {
        Description = "Address of the Engine API",
        DefaultValueFactory = _ => new Uri("http://127.0.0.1:8551"),
        CustomParser = OptionValues.Server,
    };

    private readonly Option<Uri?> _gateway = new("--gateway")
    {
        Description = "Address of the builder's own gateway, with JSON-RPC, health and metrics",
        DefaultValueFactory = _ => new Uri("http://127.0.0.1:8552"),
        CustomParser = OptionValues.Server,
    };

    private readonly Option<FileInfo?> _policy = new("--policy")
    {
        Description = "A .NET assembly with your own ordering policy (default: the highest tip first)",
    };

    private readonly Option<DirectoryInfo> _data = new("--data")
    {
        Description = "Folder for the builder's copy of the chain",
        DefaultValueFactory = _ => new DirectoryInfo("builder-data"),
    };

    private readonly Option<Uri?> _beacon = new("--beacon", "--l1-beacon")
    {
        Description = "Beacon node of the L1, for blobs (default: PRECONF_L1_BEACON, or the L1's address)",
        CustomParser = OptionValues.Server,
    };

    private readonly Option<Address?> _rollup = RollupOptions.Rollup();
    private readonly Option<IReadOnlyList<Uri>?> _l1 = L1Options.L1();

    /// <summary>Makes the command.</summary>
    public Command Create()
    {
        Command command = new(
            "builder",
            "Follows a rollup and builds its chunks for a sequencer that has --builder, until Ctrl-C. Exit code 1: "
                + "it has stopped by itself; 2: it could not start.")
        {
            _peers, _rollup, _l1, _beacon, _secret, _listen, _gateway, _policy, _data,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            try
            {
                NativeLibraries.LoadForPrecompiles();
                return await RunAsync(arguments, cancellationToken).ConfigureAwait(false);
            }
            catch (RollupStartException exception)
            {
                return Fail(exception.What, exception.Remedy);
            }
            catch (StorageException exception)
            {
                return Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
            }
            catch (NativeLibraryMissingException exception)
            {
                return Fail(exception.Message, Launcher.NativeRemedy);
            }
            catch (IOException exception) when (exception.GetBaseException() is SocketException)
            {
                return Fail($"the gateway cannot listen: {exception.Message}", "choose another address with --gateway");
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return ExitCode.Right;
            }
        });
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        if (L1Options.Servers(arguments.GetValue(_l1)) is not { } l1)
        {
            return Fail("no L1 is named", $"give its http address with --l1 or in {L1Options.L1Variable}");
        }

        if ((arguments.GetValue(_policy) is { } file ? PolicyFile.Load(terminal, file) : new TipPolicy())
            is not { } policy)
        {
            return ExitCode.Unusable;
        }

        string listen = arguments.GetValue(_listen)!.GetLeftPart(UriPartial.Authority);
        RollupHostOptions options = new()
        {
            DataFolder = arguments.GetRequiredValue(_data).FullName,
            Participation = Participation.Follower,
            Peers = arguments.GetValue(_peers)!,
            Rollup = arguments.GetValue(_rollup),
            L1 = l1,
            L1Beacon = L1Options.Beacon(arguments.GetValue(_beacon)),
            Listen = arguments.GetValue(_gateway)!.GetLeftPart(UriPartial.Authority),

            // A follower deploys nothing and pays for nothing.
            Plan = new RollupPlan(),
            Payer = ((KeyResult.Loaded)LocalSigner.Create(RandomNumberGenerator.GetBytes(32))).Signer,
            Overrides = new Dictionary<string, string?>
            {
                [$"{BuilderSettings.Section}:{nameof(BuilderSettings.Listen)}"] = listen,
                [$"{BuilderSettings.Section}:{nameof(BuilderSettings.SecretFile)}"] =
                    arguments.GetRequiredValue(_secret).FullName,
            },
            Configure = host => host.Services.AddSingleton(policy),
            Progress = terminal.Say,
        };
        Exception? failure;
        do
        {
            await using RollupHost builder =
                await RollupHost.StartAsync(options, cancellationToken).ConfigureAwait(false);
            terminal.Say($"builder of chain {builder.ChainId}: Engine API at {listen}, gateway at {builder.Address}");
            await Task.WhenAny(builder.WaitForShutdownAsync(cancellationToken), builder.Replica.Completion)
                .ConfigureAwait(false);
            failure = builder.Replica.Completion.Exception?.GetBaseException();
            if (failure is RollupUpgradedException)
            {
                terminal.Say(failure.Message);
            }
        }
        while (failure is RollupUpgradedException);

        if (failure is null)
        {
            return ExitCode.Right;
        }

        terminal.Fail($"the builder has stopped: {failure.Message}", "start it again; the sequencer goes on meanwhile");
        return ExitCode.Wrong;
    }

    private int Fail(string what, string remedy)
    {
        terminal.Fail(what, remedy);
        return ExitCode.Unusable;
    }
}
