using System.Collections.Immutable;

namespace Cloud.Silo.Books;

/// <summary>What tells an installation's money from that of the rollup's other operators.</summary>
/// <param name="IsFounder">Whether it has deployed the rollup, and so earns the base fees and repays others.</param>
/// <param name="Payers">Its keys on L1, each once.</param>
/// <param name="IsFeeRecipient">Whether an address on the L2 gets its tips.</param>
internal sealed record OwnAccounts(bool IsFounder, ImmutableArray<Address> Payers, Func<Address, bool> IsFeeRecipient);
