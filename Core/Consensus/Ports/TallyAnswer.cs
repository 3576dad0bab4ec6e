namespace Cloud.Consensus.Ports;

/// <summary>Whether a tally has its certificate, so that no attestation has to be sent again.</summary>
internal sealed record TallyAnswer(bool IsCertified);
