using Cloud.Ethereum.Primitives;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>What L1 took from a validator that signed two contradictory messages. One kind of message in one slot costs once.</summary>
/// <param name="Validator">Who signed.</param>
/// <param name="Kind">Number of the kind of message.</param>
/// <param name="Slot">The slot.</param>
/// <param name="Block">The L1 block.</param>
/// <param name="Transaction">The L1 transaction that brought the evidence.</param>
/// <param name="Amount">Wei taken from the stake; zero where nothing was left of it.</param>
/// <param name="Reporter">Who sent the transaction, and got the reward.</param>
public sealed record Punishment(Address Validator, byte Kind, ulong Slot, L1BlockRef Block, Hash256 Transaction, UInt256 Amount, Address Reporter);
