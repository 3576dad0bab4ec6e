using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Slashing;

/// <summary>Makes the calls about a locked checkpoint that does not reach L1.</summary>
/// <param name="clock">The contract's time.</param>
/// <param name="version">The contract's version, from 2.</param>
internal sealed class WithholdingCalls(RollupClock clock, ulong version)
{
    private bool Reserves => new ContractRules(version).ReservesCalledPlace;

    /// <summary>On version 3 a call ends when its parent is removed or replaced, and can be made again.</summary>
    internal bool MayCall(RollupState state, LockCertificate locked) => Reserves
        ? locked.Data is not null && state.Reservation is null
        : !state.Calls.Exists(call => call.PayloadHash == locked.Checkpoint.Hash);

    /// <summary>Calls for the child of L1's tip; null if L1 lacks its committee or the messages it consumes.</summary>
    internal Bytes? CallFor(RollupState state, LockCertificate locked)
    {
        CheckpointHeader header = locked.Checkpoint;
        if (!state.Committees.TryGetValue(clock.EpochOf(header.Slot), out Committee? committee)
            || state.Inbox.CountAt(header.InHash) is not { } deposits)
        {
            return null;
        }

        Hash256 parent = state.Pending.Record.BlobsHash;
        return Reserves
            ? SlashingCalls.CallForCheckpoint(parent, deposits, locked, committee)
            : RollupCalls.CallForCheckpoint(parent, header.Encode(), deposits, CheckpointLock.Of(locked, committee));
    }

    /// <summary>The proposers that have yet to pay for a called checkpoint, each with the call that slashes.</summary>
    /// <param name="state">The contract.</param>
    /// <param name="current">L1's slot.</param>
    /// <param name="called">The lock of the called checkpoint, which has the evidence on version 3.</param>
    internal IEnumerable<(CalledCheckpoint Call, Address Proposer, Bytes Evidence)> FindDebtors(
        RollupState state, ulong current, LockCertificate? called) =>
        (Reserves ? FindSkipper(state, called) : FindIdlers(state, current))
        .Where(static debtor => !debtor.Call.Paid.Contains(debtor.Proposer));

    /// <summary>The proposer that has taken the called checkpoint's place, if the lock has its signature.</summary>
    private IEnumerable<(CalledCheckpoint Call, Address Proposer, Bytes Evidence)> FindSkipper(
        RollupState state, LockCertificate? called)
    {
        if (called is not { Checkpoint: { } header, Data: { } data }
            || state.Calls.FindLast(made => made.PayloadHash == header.Hash) is not { } call
            || state.Find(header.Parent) is not { } parent || state.At(parent.Number + 1)?.Record is not { } instead
            || !state.Committees.TryGetValue(clock.EpochOf(instead.Slot), out Committee? proposers)
            || !state.Committees.TryGetValue(clock.EpochOf(header.Slot), out Committee? voters))
        {
            return [];
        }

        Address proposer = proposers.ProposerAt(instead.Slot);
        return data.Signers.Find(voters.IndexOf(proposer)) is { } signature
            ? [(call, proposer, SlashingCalls.SlashWithholding(call.PayloadHash, CompactSignature.From(signature)))]
            : [];
    }

    /// <summary>The proposers of a call's window, once it is over.</summary>
    private IEnumerable<(CalledCheckpoint Call, Address Proposer, Bytes Evidence)> FindIdlers(
        RollupState state, ulong current)
    {
        foreach (CalledCheckpoint call in state.Calls.Where(call => current > call.LastSlot))
        {
            for (ulong slot = call.FirstSlot; slot <= call.LastSlot; slot++)
            {
                if (state.Committees.TryGetValue(clock.EpochOf(slot), out Committee? committee))
                {
                    Bytes evidence = RollupCalls.SlashWithholding(call.PayloadHash, slot, committee);
                    yield return (call, committee.ProposerAt(slot), evidence);
                }
            }
        }
    }
}
