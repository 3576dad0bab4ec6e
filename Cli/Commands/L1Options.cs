using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;

namespace Cloud.Cli.Commands;

/// <summary>The L1 of commands that talk to it.</summary>
internal static class L1Options
{
    /// <summary>Variable with L1's address.</summary>
    public const string L1Variable = "PRECONF_L1";

    /// <summary>Variable with the private key that pays on L1.</summary>
    public const string PayerVariable = "PRECONF_L1_KEY";

    /// <summary>Somebody waits, and the command runs once: an endpoint that limits the rate gets time to let it through.</summary>
    private static readonly Cloud.L1.JsonRpc.L1Options Patient = new() { RequestTimeout = TimeSpan.FromSeconds(30), Attempts = 5 };

    private static readonly TimeSpan MineLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    /// <summary>L1's JSON-RPC.</summary>
    public static Option<IReadOnlyList<Uri>?> L1() => new("--l1")
    {
        Description = $"L1's JSON-RPC URL; a comma-separated list is tried in order (default: the variable {L1Variable})", Arity = ArgumentArity.ExactlyOne, CustomParser = OptionValues.Servers,
    };

    /// <summary>The addresses that the option or the variable names; null for none.</summary>
    public static IReadOnlyList<Uri>? Servers(IReadOnlyList<Uri>? named) =>
        named ?? OptionValues.TryReadServers(Environment.GetEnvironmentVariable(L1Variable));

    /// <summary>The beacon node that an option names, or else the variable's first; null for none.</summary>
    public static Uri? Beacon(Uri? named) =>
        named ?? OptionValues.TryReadServers(Environment.GetEnvironmentVariable(SecretUrls.BeaconVariable))?[0];

    /// <summary>A client of the L1 that the option or the variable names.</summary>
    /// <exception cref="SettingException">Neither names one.</exception>
    public static FailoverJsonRpc Connect(Terminal terminal, IReadOnlyList<Uri>? named)
    {
        string? variable = Environment.GetEnvironmentVariable(L1Variable);
        if (Servers(named) is { } servers)
        {
            return FailoverJsonRpc.Connect(servers, terminal.Time, Patient);
        }

        throw new SettingException(
            string.IsNullOrWhiteSpace(variable) ? "no L1 is named" : $"{L1Variable} is '{variable}', which is not an http address",
            $"give the http address of its JSON-RPC with --l1 or in {L1Variable}; "
                + $"{Launcher.Node} prints that of its own L1");
    }

    /// <summary>Sends transactions on a chain.</summary>
    public static async Task<L1Sender> OpenAsync(Terminal terminal, L1Client chain, IL1Signer key, CancellationToken token)
    {
        ulong chainId = await chain.GetChainIdAsync(token).ConfigureAwait(false);
        return new L1Sender(chain, key, chainId, MineLimit, Poll, terminal.Time);
    }

    /// <summary>Says that L1 did not do its part.</summary>
    /// <returns>The exit code.</returns>
    public static int Fail(Terminal terminal, L1Failure failure)
    {
        terminal.Fail(failure.Message, "check --l1 and the node behind it, then try again");
        return ExitCode.Unusable;
    }
}
