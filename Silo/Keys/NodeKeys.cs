using Cloud.L1.Keys;

namespace Cloud.Silo.Keys;

/// <summary>The keys that a role gives to a node's shared parts.</summary>
/// <param name="Validators">Those of its validators; perhaps none.</param>
/// <param name="Publisher">Pays for checkpoints; null where the node posts none.</param>
/// <param name="Prover">The data folder's prover; null for none.</param>
internal sealed record NodeKeys(SiloValidatorKeys Validators, IL1Signer? Publisher = null, IL1Signer? Prover = null);
