using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.Legacy.Bindings;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;

namespace Cloud.Legacy;

/// <summary>Contract version 2: each proposer of a call's window pays if the checkpoint does not come.</summary>
internal sealed class Version2Calls(RollupClock clock) : WithholdingCalls(clock)
{
    /// <summary>A call reserves no place.</summary>
    internal override CallRule? Rule => null;

    /// <summary>The calldata that calls for a locked checkpoint.</summary>
    internal static Bytes CallForCheckpoint(
        Hash256 parentBlobsHash, ReadOnlySpan<byte> header, ulong depositCount, CheckpointLock locked) =>
        Rollup2Abi.CallForCheckpoint(
            parentBlobsHash, RollupCalls.DataOfCall(header, depositCount, locked.Committee), locked.ToAbi());

    /// <summary>The calldata that slashes the proposer of a slot in which a called checkpoint had to come.</summary>
    internal static Bytes SlashWithholding(Hash256 checkpoint, ulong slot, Committee committee)
    {
        // Seed and size stand in front of the path.
        byte[] proof = new CommitteeTree(committee).ProposerProof(slot);
        return Rollup2Abi.SlashWithholding(
            checkpoint,
            committee.ProposerAt(slot),
            slot,
            committee.Seed,
            (ulong)committee.Members.Length,
            proof[(Hash256.Length + 1)..]);
    }

    /// <summary>An unanswered call slashes the proposers of its window.</summary>
    internal override bool IsStakeAtRisk(WatcherView view) =>
        view.State.Reservation is { } call && Clock.SlotAt(view.Head.Timestamp) >= call.FirstSlot;

    internal override RollupState ChooseState(RollupState now, RollupState? whenPassed) => now;

    /// <summary>Any validator can be a proposer in that window, and anybody may slash it for an outage.</summary>
    internal override bool Serves(IReadOnlyCollection<Address> own, RollupState state) => own.Count == 0;

    internal override bool MayCall(RollupState state, LockCertificate locked) =>
        !state.Calls.Exists(call => call.PayloadHash == locked.Checkpoint.Hash);

    protected override Bytes Encode(Hash256 parentBlobs, ulong deposits, LockCertificate locked, Committee voters) =>
        CallForCheckpoint(parentBlobs, locked.Checkpoint.Encode(), deposits, CheckpointLock.Of(locked, voters));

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
                    Bytes evidence = SlashWithholding(call.PayloadHash, slot, committee);
                    yield return (call, committee.ProposerAt(slot), evidence);
                }
            }
        }
    }
}
