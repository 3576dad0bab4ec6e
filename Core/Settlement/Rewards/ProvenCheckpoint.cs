using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;

namespace Cloud.Settlement.Rewards;

/// <summary>A proven checkpoint that the contract still has in its ring, with what a reward for it is claimed with.</summary>
/// <param name="Number">Its number.</param>
/// <param name="Record">What the ring commits to.</param>
/// <param name="Committee">The committee of its epoch.</param>
/// <param name="Publisher">Who posted it.</param>
public sealed record ProvenCheckpoint(ulong Number, CheckpointRecord Record, Committee Committee, Address Publisher);
