using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using static System.FormattableString;

namespace Cloud.Fleet;

/// <summary>What one payer has signed for a step of a <see cref="StakeOrder"/>, and what L1 has made of it.</summary>
/// <param name="Payer">The host's key at that time.</param>
/// <param name="Nonce">That of all its bids.</param>
/// <param name="Receipt">Of the bid that is mined; null if L1 gives none.</param>
/// <param name="IsPending">Whether no block has used its nonce.</param>
/// <param name="IsFinal">Whether a final block has used its nonce.</param>
internal sealed record StepPayment(Address Payer, ulong Nonce, L1Receipt? Receipt, bool IsPending, bool IsFinal)
{
    /// <summary>Reads the payments of all payers.</summary>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal static async Task<List<StepPayment>> ReadAsync(
        IL1Client l1, string journal, L1Request step, CancellationToken token)
    {
        List<StepPayment> payments = [];
        foreach ((Address payer, LaneItem item) in
            await SendJournal.Open(journal).FindSignedAsync(step, token).ConfigureAwait(false))
        {
            // Before the receipt, which a reorganisation could otherwise undo in between.
            L1Block? final = await l1.GetBlockAsync(BlockTag.Finalized, token).ConfigureAwait(false);
            L1Receipt? receipt = null;
            foreach (LaneAttempt bid in item.Attempts.Where(static one => one is { IsCancel: false, Hash: not null }))
            {
                receipt ??= await FindReceiptAsync(l1, bid.Hash!.Value, token).ConfigureAwait(false);
            }

            // An endpoint may lack the state of the final block, which a pending payment must not need.
            bool isPending = receipt is null && !await IsUsedAsync(BlockTag.Latest).ConfigureAwait(false);
            bool isFinal = !isPending && final is not null && (receipt is null
                ? await IsUsedAsync(BlockTag.Of(final.Number)).ConfigureAwait(false)
                : receipt.BlockNumber <= final.Number);
            payments.Add(new(payer, item.Nonce, receipt, isPending, isFinal));

            async Task<bool> IsUsedAsync(BlockTag block) =>
                await l1.GetNonceAsync(payer, block, token).ConfigureAwait(false) > item.Nonce;
        }

        return payments;
    }

    /// <summary>Its outcome for a host that has another key now, and so can neither repeat nor replace it.</summary>
    /// <remarks>It counts only when final: no nonce keeps the other key's registration behind this funding.</remarks>
    internal SenderOutcome ForOtherPayer() => Receipt switch
    {
        null when IsFinal => new SenderOutcome.NotSent(
            Invariant($"the former payer {Payer} has used its nonce {Nonce}, and L1 gives no receipt of this step."))
        {
            IsNonceTaken = true,
        },
        null => new SenderOutcome.NotSent(
            Invariant($"the former payer {Payer} has sent it with nonce {Nonce}, and L1 gives no receipt. ")
            + "It is not paid twice, and the join resumes if it is mined. Otherwise start the host with that key. "
            + "Join again only once another transaction with that nonce is final, or the stake can be paid twice."),
        { Succeeded: false } => new SenderOutcome.Reverted(Receipt),
        _ when IsFinal => new SenderOutcome.Mined(Receipt),
        _ => new SenderOutcome.NotSent(
            $"the former payer {Payer} has paid it. The join resumes when {Receipt.TransactionHash} is final on L1."),
    };

    private static async Task<L1Receipt?> FindReceiptAsync(IL1Client l1, Hash256 hash, CancellationToken token)
    {
        try
        {
            return await l1.GetReceiptAsync(hash, token).ConfigureAwait(false);
        }
        catch (L1Exception exception) when (exception.Failure is L1Failure.Refused { IsPruned: true })
        {
            return null;
        }
    }
}
