using Cloud.Cli.Funds;
using Cloud.Deployment.Folders;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;

namespace Cloud.Cli.Commands;

/// <summary>Who pays on L1, connected to it.</summary>
/// <param name="Rpc">L1's JSON-RPC.</param>
/// <param name="Key">The key that pays.</param>
internal sealed record Payer(FailoverJsonRpc Rpc, IL1Signer Key) : IDisposable
{
    /// <summary>Checks that L1 has a rollup, then runs a command and reports a chain that does not answer it.</summary>
    /// <param name="terminal">Where refusals go.</param>
    /// <param name="rollup">The address that the user named.</param>
    /// <param name="deployment">The data folder's deployment; null where only the address is known.</param>
    /// <param name="run">The command.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(
        Terminal terminal,
        Address rollup,
        RollupDeployment? deployment,
        Func<RollupOnL1, Task<int>> run,
        CancellationToken cancellationToken)
    {
        try
        {
            return (await RollupOnL1.FindAsync(Chain.L1(Rpc), rollup, deployment, cancellationToken)
                .ConfigureAwait(false)).TryGet(out RollupOnL1? found, out Refusal? refusal)
                ? await run(found).ConfigureAwait(false)
                : refusal.Report(terminal);
        }
        catch (ChainException exception)
        {
            return exception.Refusal.Report(terminal);
        }
        catch (L1Exception exception)
        {
            return L1Options.Fail(terminal, exception.Failure);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Rpc.Dispose();
}
