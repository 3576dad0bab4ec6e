using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Watching;

/// <summary>Keeps a proposer from putting its checkpoint in the place of a called one, which costs stake.</summary>
/// <remarks>
/// It reads L1's state alone, so it also protects a validator that has forgotten the lock and its own vote.
/// An expired call counts too, because a longer proof window revives it.
/// </remarks>
/// <param name="clock">The contract's time.</param>
public sealed class CallRule(RollupClock clock)
{
    /// <summary>Whether the lock of a rival ends a call after the call's window.</summary>
    public bool YieldsToRivals { get; init; }

    /// <summary>The first slot in which L1 no longer accepts a called checkpoint, and its place is free.</summary>
    /// <param name="call">The call.</param>
    /// <returns>A slot.</returns>
    public ulong ExpiryOf(CalledCheckpoint call)
    {
        ArgumentNullException.ThrowIfNull(call);
        return (clock.EpochOf(call.Slot) + clock.ProofWindow + 1) * clock.EpochSlots;
    }

    /// <summary>The first slot in which another checkpoint can take the place with its lock, at no cost.</summary>
    /// <param name="call">The call.</param>
    /// <returns>A slot.</returns>
    public ulong EndOf(CalledCheckpoint call) =>
        Math.Min(ExpiryOf(call), YieldsToRivals ? call.LastSlot + 1 : ulong.MaxValue);

    /// <summary>The call that keeps all other checkpoints out at the time of L1's newest block.</summary>
    /// <param name="view">L1.</param>
    /// <returns>Null if there is none, or it has ended.</returns>
    public CalledCheckpoint? FindOpen(WatcherView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        return view.State.Reservation is { } call && clock.SlotAt(view.Head.Timestamp) < EndOf(call) ? call : null;
    }

    /// <summary>Why a checkpoint must be neither signed for L1 nor sent in its inclusion window.</summary>
    /// <param name="state">The contract.</param>
    /// <param name="slot">The checkpoint's slot, which is the earliest in which L1 can include it.</param>
    /// <param name="checkpoint">The hash of its header.</param>
    /// <param name="parent">The hash of its parent's header.</param>
    /// <returns>Null if it skips no called checkpoint.</returns>
    public string? Refuse(RollupState state, ulong slot, Hash256 checkpoint, Hash256 parent)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Reservation is { } call && parent == state.Pending.Record.PayloadHash
            && checkpoint != call.PayloadHash
            ? $"its place on L1 is reserved for the locked checkpoint of slot {call.Slot}"
                + (slot < ExpiryOf(call) ? $" until slot {ExpiryOf(call)}" : ", so it goes with its lock")
            : null;
    }

    /// <summary>Why it must not be signed: a reorganisation can bring a call back, and the signature stays.</summary>
    internal string? RefuseToSign(WatcherView view, CheckpointHeader header) =>
        Refuse(view.State, header.Slot, header.Hash, header.Parent)
        ?? (view.RecentStates.Any(state => Refuse(state, header.Slot, header.Hash, header.Parent) is not null)
            ? "a call for its place has ended in an L1 block that is not final, so it goes with its lock"
            : null);
}
