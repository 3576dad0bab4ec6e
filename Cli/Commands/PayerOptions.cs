using System.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Deployment.Folders;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Commands;

/// <summary>Options of commands that pay on L1: where it is, and whose key pays.</summary>
internal sealed class PayerOptions
{
    /// <summary>L1's JSON-RPC.</summary>
    public Option<IReadOnlyList<Uri>?> L1 { get; } = L1Options.L1();

    /// <summary>The keystore of who pays.</summary>
    public Option<FileInfo?> Keystore { get; } = KeyOptions.Keystore();

    /// <summary>The keystore's password.</summary>
    public Option<FileInfo?> Password { get; } = KeyOptions.PasswordFile();

    /// <summary>Opens a command that pays: connects to L1, reads the key and finds the rollup there.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(
        Terminal terminal,
        ParseResult arguments,
        (Address Rollup, RollupDeployment? Deployment) named,
        Func<RollupOnL1, Payer, Task<int>> run,
        CancellationToken token)
    {
        using Payer? payer = Open(terminal, arguments);
        return payer is null
            ? ExitCode.Unusable
            : await payer.RunAsync(terminal, named.Rollup, named.Deployment, found => run(found, payer), token);
    }

    /// <summary>Connects to L1 and reads the key.</summary>
    /// <param name="terminal">Where a refusal goes.</param>
    /// <param name="arguments">What was typed.</param>
    /// <returns>Both, to be disposed; null where the key is missing, and that was said.</returns>
    public Payer? Open(Terminal terminal, ParseResult arguments)
    {
        FailoverJsonRpc rpc = L1Options.Connect(terminal, arguments.GetValue(L1));
        if (KeyOptions.ReadPayer(terminal, arguments.GetValue(Keystore), arguments.GetValue(Password), L1Options.PayerVariable) is { } key)
        {
            return new Payer(rpc, key);
        }

        rpc.Dispose();
        return null;
    }
}
