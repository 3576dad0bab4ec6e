namespace Cloud.Replica.Import;

/// <summary>Why a node's stored chain is not the one on L1.</summary>
/// <param name="Cause">A sentence for the operator.</param>
/// <param name="IsDivergence">
/// True if a checkpoint on L1 gives another result here; if it does so after a rebuild too, the committee is at fault.
/// False if L1 has removed settled blocks, by a prune, a roll-back or a deep reorganisation.
/// </param>
public sealed record Contradiction(string Cause, bool IsDivergence);
