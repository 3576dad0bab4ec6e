namespace Cloud.Settlement.Proving;

/// <summary>A veto that is not lifted. A lone one holds nothing that the standby has found true.</summary>
/// <param name="Prover">Who cast it.</param>
/// <param name="From">Number of the first checkpoint of the vetoed proof.</param>
/// <param name="CastAt">Unix seconds.</param>
public sealed record StandingVeto(Address Prover, ulong From, ulong CastAt);
