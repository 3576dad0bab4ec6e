using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;

namespace Cloud.Execution.Evm.Journal;

/// <summary>All that a transaction's call has read from the state, and all that it has left there.</summary>
/// <param name="Reads">As they were when the call began. Those of frames that failed are among them.</param>
/// <param name="Writes">In the order of their first change.</param>
/// <param name="Logs">Its logs.</param>
/// <param name="Compiled">The accounts whose code has run.</param>
/// <param name="Refund">What it has added to the refund.</param>
/// <param name="ColdKeys">What it has added to <see cref="JournaledState.ColdKeys"/>.</param>
internal sealed record CallEffects(
    ImmutableArray<CallEffects.Read> Reads,
    ImmutableArray<CallEffects.Write> Writes,
    ImmutableArray<Log> Logs,
    ImmutableArray<(Address Address, CompiledCode Code)> Compiled,
    long Refund,
    long ColdKeys)
{
    /// <summary>An account, null where it does not exist, and some of its slots.</summary>
    internal readonly record struct Read(
        Address Address, Account? Account, bool IsOccupied, ImmutableArray<(UInt256 Key, UInt256 Value)> Slots);

    /// <summary>One kind of change, with the value that the call has left.</summary>
    internal readonly record struct Write(
        JournalKind Kind, Address Address, UInt256 Key = default, UInt256 Value = default, Bytes Code = default);
}
