using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Deposits;

namespace Cloud.Settlement.Watching;

/// <summary>An L1 block with what it changed in the contract.</summary>
/// <param name="Header">The block.</param>
/// <param name="Events">The contract's events in order, with their logs.</param>
/// <param name="Before">The contract before the block.</param>
/// <param name="After">The contract after it.</param>
public sealed record WatchedBlock(L1Block Header, ImmutableArray<(RollupEvent Event, L1Log Log)> Events, RollupState Before, RollupState After)
{
    /// <summary>Applies a block's logs. The fault says what is impossible about one of them.</summary>
    internal static (WatchedBlock Block, string? Fault) Of(
        L1Block header, ImmutableArray<L1Log> logs, RollupState before, ulong? epochSlots = null,
        IInboxShelf? shelf = null)
    {
        // Before the events, so that the state after the block has the messages of each checkpoint posted in it.
        RollupState state = before.ForgetProvenMessages().ForgetProvenCommittees(epochSlots).Shelve(shelf);
        ImmutableArray<(RollupEvent Event, L1Log Log)> events = [.. logs.Select(log => (RollupEvent.Read(log), log))];
        foreach ((RollupEvent read, L1Log log) in events)
        {
            (state, string? fault) = state.Apply(header, log, read);
            if (fault is not null)
            {
                return (new WatchedBlock(header, [], before, before), fault);
            }
        }

        return (new WatchedBlock(header, events, before, state), null);
    }

    /// <summary>The contract as one of the block's events found it.</summary>
    internal RollupState StateAt(L1Log log) => Events.TakeWhile(one => !ReferenceEquals(one.Log, log))
        .Aggregate(Before, (state, one) => state.Apply(Header, one.Log, one.Event).State);
}
