using Cloud.L1.Client;

namespace Cloud.L1.Sending;

/// <summary>A client of the <see cref="TransactionManager"/>: it knows what to send, and stores the lanes.</summary>
internal interface ILaneOwner
{
    /// <summary>A key's lane as it was last stored.</summary>
    LaneState LaneOf(Address key);

    /// <summary>Stores a lane's new state with the reports among the actions. It is durable on return.</summary>
    /// <returns>False where another process has written first; then nothing more may be signed or sent.</returns>
    Task<bool> StoreAsync(LaneDecision decision);

    /// <summary>What an item's newest attempt does; it is no cancel. Null where that is not known at present.</summary>
    Task<L1Request?> RequestOfAsync(LaneItem item);

    /// <summary>Where an attempt was mined, if the owner knows that without a receipt.</summary>
    Inclusion? KnownInclusion(LaneItem item, Hash256 attempt);

    /// <summary>Whether a receipt belongs to the chain that the owner decides on.</summary>
    bool Accepts(L1Receipt receipt);
}
