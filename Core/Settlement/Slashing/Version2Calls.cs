using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Slashing;

/// <summary>Contract version 2: each proposer of a call's window pays if the checkpoint does not come.</summary>
internal sealed class Version2Calls(RollupClock clock) : WithholdingCalls(clock)
{
    /// <summary>Any validator can be a proposer in that window, and anybody may slash it for an outage.</summary>
    internal override bool Serves(IReadOnlyCollection<Address> own, RollupState state) => own.Count == 0;

    internal override bool MayCall(RollupState state, LockCertificate locked) =>
        !state.Calls.Exists(call => call.PayloadHash == locked.Checkpoint.Hash);

    protected override Bytes Encode(Hash256 parentBlobs, ulong deposits, LockCertificate locked, Committee voters) =>
        RollupCalls.CallForCheckpoint(
            parentBlobs, locked.Checkpoint.Encode(), deposits, CheckpointLock.Of(locked, voters));

    /// <summary>The proposers of a call's window, once it is over.</summary>
    protected override IEnumerable<(CalledCheckpoint Call, Address Proposer, Bytes Evidence)> FindLiable(
        RollupState state, ulong current, LockCertificate? called)
    {
        foreach (CalledCheckpoint call in state.Calls.Where(call => current > call.LastSlot))
        {
            for (ulong slot = call.FirstSlot; slot <= call.LastSlot; slot++)
            {
                if (state.Committees.TryGetValue(Clock.EpochOf(slot), out Committee? committee))
                {
                    Bytes evidence = RollupCalls.SlashWithholding(call.PayloadHash, slot, committee);
                    yield return (call, committee.ProposerAt(slot), evidence);
                }
            }
        }
    }
}
