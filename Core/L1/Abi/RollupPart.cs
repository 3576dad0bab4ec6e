namespace Cloud.L1.Abi;

/// <summary>
/// The contracts of a rollup in the order of deployment. A part needs only the addresses of those before it.
/// </summary>
internal enum RollupPart
{
    FaultJudge,
    RollupFactory,

    /// <summary>The code behind <see cref="Portal"/>.</summary>
    PortalCode,

    /// <summary>The proxy that holds the deposits.</summary>
    Portal,
    AttestationJudge,
    Governor,

    /// <summary>The first part that fixes the parameters, and with them the time of genesis.</summary>
    ValidatorModule,
    InboxModule,
    ProofModule,
    EvidenceModule,
    GovernanceModule,

    /// <summary>The code behind <see cref="Rollup"/>.</summary>
    Core,

    /// <summary>The proxy whose address is the rollup's.</summary>
    Rollup,
}
