using Cloud.Duties;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Signing;

/// <summary>A ledger that fails for a moment costs no duty.</summary>
internal static class SigningRetries
{
    /// <summary>
    /// Signs, again and again until it is clear what the ledger says, or the signature would come too late.
    /// </summary>
    internal static Task<LedgerOutcome> SignBefore(
        this ISigningLedger ledger, DutyRunner duties, DateTimeOffset deadline, Duty duty, TypedMessage message,
         CancellationToken cancellationToken = default) =>
        RetryAsync(duties, deadline, duty.Slot, () => ledger.SignAsync(duty, message), cancellationToken);

    /// <summary>The same for a flashblock.</summary>
    internal static Task<LedgerOutcome> SignBefore(
        this ISigningLedger ledger, DutyRunner duties, DateTimeOffset deadline, FlashblockPayload flashblock,
        CancellationToken cancellationToken) =>
        RetryAsync(duties, deadline, flashblock.Slot, () => ledger.SignAsync(flashblock), cancellationToken);

    private static async Task<LedgerOutcome> RetryAsync(
        DutyRunner duties, DateTimeOffset deadline, ulong slot, Func<Task<LedgerOutcome>> sign,
        CancellationToken cancellationToken)
    {
        LedgerOutcome? outcome = null;

        // An attempt that fails at the deadline itself is the last one too.
        RetryPolicy policy = new(deadline.AddTicks(-1), DeadlineCheck.AfterEachFailure);
        await duties.RetryAsync(DutyKind.Sign, slot, policy, TryAsync, cancellationToken);
        return outcome!;

        async Task<bool> TryAsync(int attempt)
        {
            // The clock of a local L1 stops with its node, and the deadline would then never come.
            outcome = await sign();
            return outcome is not LedgerOutcome.Failed || duties.IsStopping || cancellationToken.IsCancellationRequested;
        }
    }
}
