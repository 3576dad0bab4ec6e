using Cloud.Execution.Inclusion;

namespace Cloud.Execution.Pool;

/// <content>
/// No signature covers terms, so a stranger's can come first. What the sender is told must still come true.
/// </content>
public sealed partial class TransactionPool
{
    /// <summary>Takes a client's transaction, which unlike a peer's may take the anchor off one that waits.</summary>
    internal PoolAdmission AddFromClient(Transaction transaction, in InclusionTerms terms) =>
        Add(transaction, in terms, TermsOrigin.Trusted, isClients: true);

    /// <summary>Takes from a copy what is new: that it is plain, or further ranges of its bundle.</summary>
    private PoolAdmission AdmitCopy(PoolEntry known, PoolEntry copy, bool isClients)
    {
        if (isClients && copy.Anchor is not null && known.Conditions is not null)
        {
            return Refuse(new PoolRefusal.ConditionFailed(
                $"{known.Transaction.Hash} is in the mempool already with conditions, so the anchor would not hold"));
        }

        // Nobody can tell whether the sender has sent the conditions or the plain copy, so each gets its turn.
        bool marks = known.Conditions is { HasPlainCopy: false } && copy.Conditions is null or { HasPlainCopy: true };

        // Only a client's copy takes an anchor off. A node that has it from a block sends it without one by accident.
        bool amends = marks || (isClients && known.Anchor is not null && copy is { Anchor: null, Conditions: null });
        if (amends)
        {
            // Its place and its failed ranges stay as they are.
            (known.Anchor, known.Conditions) = (null, known.Conditions?.WithPlainCopy());
            TellTerms(known);
        }

        PoolAdmission admission = AddRanges(known, copy, isClients);
        return amends && admission is PoolAdmission.Refused refused ? refused with { HasAmended = true } : admission;
    }

    /// <summary>Whether it has a plain copy, and needs no bundle to fund it.</summary>
    private bool StaysAsPlain(PoolEntry entry) => entry.Conditions is { HasPlainCopy: true }
        && _chains[entry.Sender] is var chain && chain.TotalCost(null, entry.Nonce) <= chain.Balance;

    /// <summary>Drops a waiting transaction, or only its conditions if it has a plain copy.</summary>
    private void End(PoolEntry entry, DropReason reason)
    {
        if (StaysAsPlain(entry))
        {
            TurnPlain(entry, reason);
            return;
        }

        SenderChain chain = _chains[entry.Sender];
        Unlink(chain, entry);
        Drop(entry, reason);
        Settle(chain);
    }

    /// <summary>Ends its conditions in place: a gap in the nonces could cost its sender's later transactions.</summary>
    private void TurnPlain(PoolEntry entry, DropReason reason)
    {
        BreakBundle(entry, reason);

        // It waits anew, as a plain one. The conditions have failed, so its inclusion gives no budget back.
        Unregister(entry);
        (entry.Anchor, entry.IsCharged) = (null, false);
        SetConditions(entry, null);
        Register(entry);
        TellTerms(entry);
    }

    private void TellTerms(PoolEntry entry) => Tell(new PoolChange(entry.Transaction.Hash, entry.Sender, entry.Status)
    {
        Amended = (entry.Transaction, new InclusionTerms(entry.Anchor, entry.Conditions)),
    });
}
