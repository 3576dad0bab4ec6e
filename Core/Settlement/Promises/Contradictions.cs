using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Promises;

/// <summary>Finds keys that have signed two payloads at one position.</summary>
internal static class Contradictions
{
    /// <param name="domains">The rollup.</param>
    /// <param name="signatures">From anybody. A false one recovers to a key that has signed nothing else.</param>
    internal static IEnumerable<Evidence> In(SigningDomains domains, IEnumerable<SignedStatement> signatures)
    {
        // Most positions have one payload, and need no recovery.
        IEnumerable<SignedStatement> disputed = signatures.Distinct()
            .GroupBy(static signed => signed.Statement.Duty)
            .Where(static position => position.DistinctBy(static signed => signed.Statement.PayloadHash).Count() > 1)
            .SelectMany(static position => position);
        Dictionary<(Duty, Address), SignedStatement> seen = [];
        foreach (SignedStatement signed in disputed)
        {
            (Duty duty, Hash256 payload) = signed.Statement;
            if (domains.TryRecover(signed.Statement, signed.Signature, out Address signer)
                && !seen.TryAdd((duty, signer), signed)
                && seen[(duty, signer)] is var first && first.Statement.PayloadHash != payload)
            {
                yield return new Evidence.Equivocation(
                    domains.Context, duty, first.Statement.PayloadHash, first.Signature, payload, signed.Signature);
            }
        }
    }
}
