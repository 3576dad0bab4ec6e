using System.Diagnostics;
using Cloud.Execution.Pool;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema TransactionWaiting: why the next block cannot take a transaction.</summary>
internal sealed record WaitingDocument(string Reason, string Message)
{
    public static WaitingDocument Of(PoolWait wait) => new(
        wait switch
        {
            PoolWait.BelowBaseFee => "below-base-fee",
            PoolWait.NonceGap => "nonce-gap",
            PoolWait.Unfunded => "insufficient-funds",
            _ => throw new UnreachableException(),
        },
        wait.Message);
}
