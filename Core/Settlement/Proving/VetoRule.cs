using Cloud.Settlement.Following;

namespace Cloud.Settlement.Proving;

/// <summary>Decides whether a prover vetoes a proof that covers, or builds on, a checkpoint it cannot follow.</summary>
internal static class VetoRule
{
    // A tenth of the default period is 7 hours: enough for a transaction in a fee spike or an outage of L1.
    private const ulong MarginDivisor = 10;

    // Data counts as missing once it was tried for this long, so that one failed request vetoes nothing.
    private const ulong LongestGraceSeconds = 600;

    /// <summary>Whether a proof that stays unchecked is vetoed at the last moment.</summary>
    /// <remarks>This key has endorsed a unanimous proof, so it has checked that one before.</remarks>
    public static bool IsPlanned(HaltCause cause, AcceptedProof proof) =>
        !proof.IsUnanimous && cause is HaltCause.DataMissing or HaltCause.Obstructed;

    /// <summary>When a proof is vetoed that is still unchecked, in Unix seconds.</summary>
    public static ulong LastMoment(AcceptedProof proof, ulong challengePeriod) =>
        proof.PayableAt - Math.Min(proof.PayableAt, challengePeriod / MarginDivisor);

    /// <param name="cause">Why the prover has stopped.</param>
    /// <param name="proof">The proof.</param>
    /// <param name="challengePeriod">The long period, in seconds.</param>
    /// <param name="haltedAt">Since when the prover has stopped there, in Unix seconds.</param>
    /// <param name="now">Timestamp of L1's newest block.</param>
    public static bool IsDue(HaltCause cause, AcceptedProof proof, ulong challengePeriod, ulong haltedAt, ulong now) =>
        now < proof.PayableAt && (cause == HaltCause.Refuted
            || (IsPlanned(cause, proof) && now >= LastMoment(proof, challengePeriod)
                && now >= haltedAt + GraceOf(challengePeriod)));

    /// <summary>When data counts as lost that was posted at one time and has been missed since another.</summary>
    public static ulong LostAt(ulong postedAt, ulong haltedAt, ulong challengePeriod) => Math.Max(
        postedAt + challengePeriod - (challengePeriod / MarginDivisor), haltedAt + GraceOf(challengePeriod));

    private static ulong GraceOf(ulong challengePeriod) =>
        Math.Min(LongestGraceSeconds, challengePeriod / MarginDivisor / 2);
}
