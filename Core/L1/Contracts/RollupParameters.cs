using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;

namespace Cloud.L1.Contracts;

/// <summary>What a rollup is deployed with; see contracts/src/Parameters.sol for the rules.</summary>
public sealed record RollupParameters
{
    private const ulong Day = 24 * 3600;

    private readonly uint? _minCommittee;
    private readonly ulong? _challengePeriod;
    private readonly ulong? _shortChallengePeriod;
    private readonly ulong? _governanceDelay;

    /// <summary>The hash of the L2's block 0. An older rollup has the first checkpoint's parent here.</summary>
    public Hash256 GenesisHash { get; init; }

    /// <summary>Chain id of the L2.</summary>
    public required ulong ChainId { get; init; }

    /// <summary>Start of slot 0, Unix seconds.</summary>
    public required ulong GenesisTime { get; init; }

    /// <summary>Seconds of a slot.</summary>
    public required uint SlotDuration { get; init; }

    /// <summary>Slots of an epoch.</summary>
    public uint EpochSlots { get; init; } = 32;

    /// <summary>Most members of a committee, 1 to 128.</summary>
    public uint CommitteeSize { get; init; } = 48;

    /// <summary>Epochs from the set-up that draws a committee to the committee's epoch, 1 to 8.</summary>
    public uint CommitteeLag { get; init; } = 2;

    /// <summary>Joins and exits applied in one epoch.</summary>
    public uint ChurnLimit { get; init; } = 8;

    /// <summary>Slots in which a checkpoint may be posted, its own first.</summary>
    public uint InclusionWindow { get; init; } = 1;

    /// <summary>Epochs after its own in which an epoch may be proven.</summary>
    public uint ProofWindow { get; init; } = 1;

    /// <summary>Places of the checkpoint ring, a power of two above EpochSlots * (ProofWindow + 2).</summary>
    public uint RingSize { get; init; } = 128;

    /// <summary>Wei that a validator deposits.</summary>
    public UInt256 Stake { get; init; } = UInt256.Parse("1000000000000000000");

    /// <summary>What equivocation costs, in basis points of the stake.</summary>
    public ushort EquivocationPenalty { get; init; } = 1700;

    /// <summary>What a publication with bad attestations costs its proposer, in basis points of the stake.</summary>
    public ushort PublicationPenalty { get; init; } = 100;

    /// <summary>What goes to who proved the fault, in basis points of the penalty; at most half.</summary>
    public ushort ReporterReward { get; init; } = 1000;

    /// <summary>Seconds from a validator's removal to the release of its stake.</summary>
    public required ulong ExitDelay { get; init; }

    /// <summary>The contract that judges epoch proofs.</summary>
    public required Address Verifier { get; init; }

    /// <summary>Slots after its own in which a message to L2 may be left behind.</summary>
    public uint ForcedAfter { get; init; } = 8;

    /// <summary>Seconds from a withdrawal's proof to its payment.</summary>
    public ulong WithdrawalDelay { get; init; } = 3600;

    /// <summary>Seconds without a proof after which anyone may end the chain.</summary>
    public ulong CloseDelay { get; init; } = 14 * Day;

    /// <summary>Chunks of a slot.</summary>
    public uint MaxChunks { get; init; } = 1024;

    /// <summary>Slots for which a call reserves the next place for a locked checkpoint.</summary>
    public uint CallWindow { get; init; } = 4;

    /// <summary>What withholding a called checkpoint costs, in basis points of the stake; 0 for nothing.</summary>
    public ushort WithholdingPenalty { get; init; } = 1700;

    /// <summary>The validator set's floor; by default half of <see cref="CommitteeSize"/>, rounded up.</summary>
    public uint MinCommittee { get => _minCommittee ?? ((CommitteeSize + 1) / 2); init => _minCommittee = value; }

    /// <summary>Whether anybody may register a validator.</summary>
    public bool OpenRegistration { get; init; }

    /// <summary>The first account on the allow-list; zero for the deployer.</summary>
    public Address Registrar { get; init; }

    /// <summary>Seconds in which a validator that was reported absent can answer.</summary>
    public ulong AbsenceWindow { get; init; } = Day;

    /// <summary>Seconds in which a proof can be vetoed; by default 3 days, or <see cref="CloseDelay"/>.</summary>
    public ulong ChallengePeriod
    {
        get => _challengePeriod ?? Math.Min(3 * Day, CloseDelay);
        init => _challengePeriod = value;
    }

    /// <summary>
    /// The same once all provers of both implementations have signed. By default it is <see cref="WithdrawalDelay"/>,
    /// which runs beside it, so that it delays no withdrawal.
    /// </summary>
    public ulong ShortChallengePeriod
    {
        get => _shortChallengePeriod ?? Math.Min(WithdrawalDelay, ChallengePeriod);
        init => _shortChallengePeriod = value;
    }

    /// <summary>Schedules changes; zero for nobody.</summary>
    public Address Owner { get; init; }

    /// <summary>Seconds from the scheduling of a change to its execution; by default the fewest allowed.</summary>
    public ulong GovernanceDelay { get => _governanceDelay ?? MinGovernanceDelay; init => _governanceDelay = value; }

    /// <summary>Pauses payouts; zero for nobody.</summary>
    public Address Guardian { get; init; }

    /// <summary>Seconds that a pause lasts, at most 14 days.</summary>
    public ulong MaxPause { get; init; } = 3 * Day;

    /// <summary>Wei that block 0 gives to accounts. The portal does not hold them.</summary>
    public UInt256 UnbackedEther { get; init; }

    /// <summary>Slots that the chain may run ahead of L1 on locked checkpoints; 0 for none.</summary>
    public uint MaxBacklog { get; init; }

    /// <summary>The verifier whose provers take over when proofs have stopped; zero for none.</summary>
    public Address Standby { get; init; }

    /// <summary>Seconds without a proof after which they can.</summary>
    public ulong StandbyDelay { get; init; }

    /// <summary>Acts without a delay while the chain is stalled or vetoed; zero for nobody.</summary>
    public Address Council { get; init; }

    /// <summary>Seconds between L1's blocks, by which periods count blocks too; 0 to count only time.</summary>
    public uint L1BlockTime { get; init; }

    /// <summary>Seconds that a forced withdrawal takes, as the contract counts them.</summary>
    public ulong ExitTime => ProvingTime + ChallengePeriod + WithdrawalDelay;

    /// <summary>Seconds from a message on L1 to the proof that covers it, while all goes well.</summary>
    public ulong ProvingTime =>
        ((ulong)ForcedAfter + 2 + InclusionWindow + MaxBacklog + (2UL * EpochSlots)) * SlotDuration;

    /// <summary>Seconds of <see cref="ProofWindow"/>.</summary>
    public ulong ProofTime => (ulong)ProofWindow * EpochSlots * SlotDuration;

    /// <summary>The least close delay that leaves the owner a proof window to schedule a remedy, in seconds.</summary>
    internal ulong SafeCloseDelay => GovernanceDelay + ProofTime;

    /// <summary>Whether a standby would wait longer than proving takes, and less than the proof window.</summary>
    internal bool HasValidStandbyDelay => StandbyDelay > ProvingTime && StandbyDelay < ProofTime;

    /// <summary>The shortest governance delay that lets users leave before a change, in seconds.</summary>
    public ulong MinGovernanceDelay => ExitTime + MaxPause + 1;

    /// <summary>The shortest exit delay that the contract takes: until then a removed validator may still be a member of a committee whose epoch is not proven.</summary>
    /// <param name="slotDuration">Seconds of a slot.</param>
    /// <param name="epochSlots">Slots of an epoch.</param>
    /// <param name="committeeLag">See <see cref="CommitteeLag"/>.</param>
    /// <param name="proofWindow">See <see cref="ProofWindow"/>.</param>
    /// <returns>Seconds.</returns>
    public static ulong MinExitDelay(uint slotDuration, uint epochSlots, uint committeeLag, uint proofWindow) =>
        ((ulong)committeeLag + proofWindow + 2) * epochSlots * slotDuration;

    /// <summary>The smallest ring that the contract takes.</summary>
    /// <param name="epochSlots">Slots of an epoch.</param>
    /// <param name="proofWindow">See <see cref="ProofWindow"/>.</param>
    /// <returns>Its places.</returns>
    public static uint MinRingSize(uint epochSlots, uint proofWindow) => (uint)Math.Min(
        System.Numerics.BitOperations.RoundUpToPowerOf2((epochSlots * ((ulong)proofWindow + 2)) + 1), 1U << 31);

    /// <summary>The fields up to the council. The port adds what its version has behind them.</summary>
    internal AbiTuple ToAbi() => new AbiTuple()
        .Add(GenesisHash).Add(ChainId).Add(GenesisTime).Add(SlotDuration).Add(EpochSlots).Add(CommitteeSize)
        .Add(CommitteeLag).Add(ChurnLimit).Add(InclusionWindow).Add(ProofWindow).Add(RingSize).Add(Stake)
        .Add(EquivocationPenalty).Add(PublicationPenalty).Add(ReporterReward).Add(ExitDelay).Add(Verifier)
        .Add(ForcedAfter).Add(WithdrawalDelay).Add(CloseDelay).Add(MaxChunks).Add(CallWindow).Add(WithholdingPenalty)
        .Add(MinCommittee).Add(OpenRegistration ? 1UL : 0UL).Add(Registrar).Add(AbsenceWindow).Add(ChallengePeriod)
        .Add(ShortChallengePeriod).Add(Owner).Add(GovernanceDelay).Add(Guardian).Add(MaxPause).Add(UnbackedEther)
        .Add(MaxBacklog).Add(Standby).Add(StandbyDelay).Add(Council);
}
