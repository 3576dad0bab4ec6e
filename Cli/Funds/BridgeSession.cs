using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;

namespace Cloud.Cli.Funds;

/// <summary>One account on both chains of a rollup, for the run of one command.</summary>
/// <param name="Terminal">Where the command writes.</param>
/// <param name="Rollup">The rollup, as found on L1.</param>
/// <param name="Gateway">The L2; null where the command goes on without a gateway.</param>
/// <param name="Key">The account's key.</param>
/// <param name="IsJson">Whether standard output is for programs.</param>
/// <param name="SkipsChecks">Whether the receiver and the effect on the other chain stay unchecked.</param>
internal sealed record BridgeSession(
    Terminal Terminal, RollupOnL1 Rollup, Chain? Gateway, IL1Signer Key, bool IsJson, bool SkipsChecks)
{
    /// <summary>The end of a remedy, for checks that the user can overrule.</summary>
    public const string OrSkip = "or give --skip-checks to send it anyway";

    /// <summary>The account.</summary>
    public Address Account => Key.Address;

    /// <summary>L1.</summary>
    public Chain L1 => Rollup.L1;

    /// <summary>The L2, for commands that do not start without a gateway.</summary>
    public Chain L2 => Gateway ?? throw new InvalidOperationException("The command did not ask for a gateway.");

    /// <summary>The account on a chain.</summary>
    public Wallet On(Chain chain) => new(chain, Key, Terminal.Time);

    /// <summary>Awaits a step that asks both chains, so that its failure names the one that failed.</summary>
    public async Task<T> AskAsync<T>(Task<T> step)
    {
        try
        {
            return await step.ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            Chain failed = exception.Message.Contains($"{L2.Rpc.Endpoint} ", StringComparison.Ordinal) ? L2 : L1;
            throw failed.Unanswered(exception.Failure);
        }
    }

    /// <summary>Prints a line for people, unless the output is JSON.</summary>
    public void Say(string line)
    {
        if (!IsJson)
        {
            Terminal.Say(line);
        }
    }
}
