namespace Cloud.Settlement.Contracts;

/// <summary>
/// The contracts of a rollup, named as their artifacts and in the order of deployment. A part needs only the addresses
/// of those before it.
/// </summary>
internal enum RollupPart
{
    FaultJudge,
    RollupFactory,
    Portal,
    AttestationJudge,

    /// <summary>The first part that fixes the parameters, and with them the time of genesis.</summary>
    ValidatorModule,
    InboxModule,
    ProofModule,
    EvidenceModule,

    /// <summary>The core, whose address is the rollup's.</summary>
    Rollup,
}
