namespace Cloud.Load.Chaos;

/// <summary>What a seed can choose. <see cref="Scenario"/> has the odds, and what goes together.</summary>
internal enum Item
{
    // Deployment.
    OneProcess,
    Cluster,
    Operators,
    Host,
    SeveralSeats,
    Follower,
    Watchtower,
    TwoOfThreeProvers,

    // Features.
    Continuous,
    Pipelined,
    Sequential,
    CertifiedBatches,
    Builder,
    Bundles,
    Resting,
    PostingBatches,
    Pruning,
    RemoteSigner,
    CapacityForks,

    // Traffic, besides transfers.
    DemoMix,
    RandomPrograms,
    LargeCalldata,
    Deposits,
    ForcedTransactions,
    Withdrawals,
    Tokens,
    Governance,
    JoinAndExit,
    ExitBelowFloor,
    HostedValidator,
    HostedFollower,
    Fees,

    // Mishaps.
    Kill,
    Pause,
    Partition,
    DamagedFile,
    FullDisk,
    Restore,
    OldCopy,
    ArchiveAway,
    Move,
    SignerAway,
    DatabaseAway,
    ProverAway,
    ProverAwayPastWindow,

    // L1.
    Outage,
    FeeSpike,
    DisplacedDeposit,
    StaleEndpoint,
    MuteEndpoint,
    FlakyEndpoint,
    ProviderLimits,
    UnknownFork,
    NoFinality,

    // Ill will.
    OutsiderCalls,
    OutsiderCopies,
    TwinMember,
    WrongBody,
    StandingVeto,
    FalseVeto,
}
