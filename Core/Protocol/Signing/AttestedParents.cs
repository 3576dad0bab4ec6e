using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Signing;

/// <summary>Which checkpoints a key's attestations build on. Attesting a descendant does not leave a slot.</summary>
internal static class AttestedParents
{
    /// <summary>Whether every checkpoint that the key has attested in a later slot descends from one.</summary>
    /// <param name="vote">The position of the lock vote for that checkpoint.</param>
    /// <param name="digest">The vote's digest.</param>
    /// <param name="signed">The key's records.</param>
    /// <param name="parents">By slot, the parent of the whole checkpoint that the key has attested there.</param>
    /// <param name="domains">The rollup's signing domains.</param>
    /// <returns>False also where the key's own records do not show the descent, as for every prefix.</returns>
    internal static bool AllDescendFrom(
        Duty vote,
        Hash256 digest,
        IReadOnlyDictionary<Duty, Hash256?> signed,
        IReadOnlyDictionary<ulong, Hash256> parents,
        SigningDomains domains)
    {
        List<(Duty Duty, Hash256? Digest)> family = [(vote, digest)];
        IEnumerable<Duty> later = signed.Keys
            .Where(duty => duty.Kind == MessageKind.CheckpointAttestation && duty.Slot > vote.Slot)
            .OrderBy(static duty => duty.Slot);
        foreach (Duty duty in later)
        {
            if (duty.Attestation != AttestationKind.Executed || !parents.TryGetValue(duty.Slot, out Hash256 parent)
                || !family.Exists(one => domains.Digest(new Statement(one.Duty, parent)) == one.Digest))
            {
                return false;
            }

            family.Add((duty, signed[duty]));
        }

        return true;
    }
}
