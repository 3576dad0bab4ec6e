namespace Cloud.Consensus.Ports;

/// <summary>A validator's attestation, or why there is none and whether asking again can help.</summary>
internal sealed record MemberAnswer<T>(T? Attestation, string Reason, bool MayRetry = false)
    where T : class;
