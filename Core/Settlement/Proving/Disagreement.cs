namespace Cloud.Settlement.Proving;

/// <summary>The first block for which a prover gets another result than the chain.</summary>
/// <param name="Block">Its number.</param>
/// <param name="Hash">Its hash on the chain.</param>
/// <param name="Transaction">The first transaction with another result; null if the prover cannot name one.</param>
/// <param name="Field">The first field that differs.</param>
/// <param name="Chain">The chain's value of that field.</param>
/// <param name="Prover">The prover's value.</param>
internal sealed record Disagreement(
    ulong Block, Hash256 Hash, Hash256? Transaction, string Field, string Chain, string Prover)
{
    public override string ToString() => $"block {Block}{(Transaction is { } hash ? $", transaction {hash}" : "")}: "
        + $"{Field} is {Chain} on the chain, and {Prover} for the prover";
}
