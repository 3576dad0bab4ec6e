using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Slashing;

/// <summary>A call reserves the next place, and the proposer that takes it pays.</summary>
internal sealed class ReservingCalls(RollupClock clock, CallRule rule) : WithholdingCalls(clock)
{
    internal override CallRule Rule => rule;

    internal override bool IsStakeAtRisk(WatcherView view) => false;

    /// <summary>The proposer is found by the parent, which a proof removes from the state.</summary>
    internal override RollupState ChooseState(RollupState now, RollupState? whenPassed) => whenPassed ?? now;

    /// <summary>It costs no honest validator anything, and binds the members of other operators.</summary>
    internal override bool Serves(IReadOnlyCollection<Address> own, RollupState state) =>
        state.Committees.Values.LastOrDefault()?.Members.All(own.Contains) == false;

    /// <summary>A call ends when its parent is removed or replaced, and can be made again.</summary>
    internal override bool MayCall(RollupState state, LockCertificate locked) =>
        locked.Data is not null && state.Reservation is null;

    protected override Bytes Encode(Hash256 parentBlobs, ulong deposits, LockCertificate locked, Committee voters) =>
        SlashingCalls.CallForCheckpoint(parentBlobs, deposits, locked, voters);

    /// <summary>The proposer that has taken the called checkpoint's place, if the lock has its signature.</summary>
    protected override IEnumerable<(CalledCheckpoint Call, Address Proposer, Bytes Evidence)> FindLiable(
        RollupState state, ulong current, LockCertificate? called)
    {
        if (called is not { Checkpoint: { } header, Data: { } data }
            || state.Calls.FindLast(made => made.PayloadHash == header.Hash) is not { } call
            || state.Find(header.Parent) is not { } parent || state.At(parent.Number + 1)?.Record is not { } instead
            || !state.Committees.TryGetValue(Clock.EpochOf(instead.Slot), out Committee? proposers)
            || !state.Committees.TryGetValue(Clock.EpochOf(header.Slot), out Committee? voters))
        {
            return [];
        }

        Address proposer = proposers.ProposerAt(instead.Slot);
        return data.Signers.Find(voters.IndexOf(proposer)) is { } signature
            ? [(call, proposer, SlashingCalls.SlashWithholding(call.PayloadHash, CompactSignature.From(signature)))]
            : [];
    }
}
