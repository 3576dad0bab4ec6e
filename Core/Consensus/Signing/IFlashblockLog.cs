using Cloud.Protocol.Flashblocks;

namespace Cloud.Consensus.Signing;

/// <summary>What a key signs as flashblocks under its term in one slot. For the turns of its validator.</summary>
/// <remarks>After an exception nobody knows what was stored. The call may be repeated.</remarks>
internal interface IFlashblockLog
{
    /// <summary>Reads anew whether the log is there.</summary>
    Task<bool> IsThereAsync();

    /// <summary>Fences the earlier writers, so that no append of theirs succeeds any more.</summary>
    /// <returns>The flashblocks that a successor may lack; null if the log is not there, or not any more.</returns>
    Task<IReadOnlyList<FlashblockPayload>?> TakeOverAsync();

    /// <summary>Makes sure that it is there.</summary>
    /// <returns>False if a later slot has taken its place.</returns>
    Task<bool> BeginAsync();

    /// <summary>Gives a flashblock its position.</summary>
    /// <returns>Null if it may be signed, or else the reason.</returns>
    Task<LedgerOutcome.Refused?> AppendAsync(FlashblockPayload payload);

    /// <summary>The slot is over: the log takes nothing more, and its room is free.</summary>
    Task EndAsync();
}
