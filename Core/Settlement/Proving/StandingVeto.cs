using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Proving;

/// <summary>A veto that is neither lifted nor overruled.</summary>
/// <param name="Prover">Who cast it.</param>
/// <param name="From">Number of the first checkpoint whose state pays nothing.</param>
/// <param name="CastAt">Unix seconds.</param>
public sealed record StandingVeto(Address Prover, ulong From, ulong CastAt);
