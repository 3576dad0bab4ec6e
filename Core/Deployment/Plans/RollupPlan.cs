using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Plans;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Time;

namespace Cloud.Silo.Rollups;

/// <summary>What a new rollup is made of. Only its owner can change any of it later, after a delay.</summary>
public sealed record RollupPlan
{
    private readonly uint? _epochSlots;
    private readonly uint? _forcedAfter;
    private readonly uint? _proofWindow;
    private readonly uint? _callWindow;
    private readonly TimeSpan? _closeDelay;
    private readonly TimeSpan? _chunk;
    private readonly RollupCapacity _capacity = new();

    /// <summary>Chain id of the L2.</summary>
    public ulong ChainId { get; init; } = 7_357;

    /// <summary>How building and publishing are laid out.</summary>
    public TimingProfile Profile { get; init; } = TimingProfile.Continuous;

    /// <summary>Duration of a slot, whole seconds and a multiple of <see cref="L1Slot"/>.</summary>
    public TimeSpan Slot { get; init; } = TimeSpan.FromSeconds(12);

    /// <summary>Duration of an L1 slot, whole seconds.</summary>
    public TimeSpan L1Slot { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Duration of a chunk, at least a second. By default one, or more under a low gas target.</summary>
    public TimeSpan Chunk
    {
        get => _chunk ?? Capacity.ShortestChunk(Slot);
        init => _chunk = value;
    }

    /// <summary>Slots in which a checkpoint may be posted, its own first. With the slot after it a checkpoint that is late is not lost, and keeps what was promised.</summary>
    public int InclusionWindow { get; init; } = 2;

    /// <summary>How long a proposer's process may take to start again, so that what it was building is still taken; shorter where the inclusion window leaves no time for that.</summary>
    public TimeSpan RestartTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>With the sequential profile: how long before the slot's end its checkpoint is sent to L1; null for two L1 slots. A node may have another one.</summary>
    public TimeSpan? L1Reserve { get; init; }

    /// <summary>Members of the committee, 1 to 128; as many validators are registered.</summary>
    public int CommitteeSize { get; init; } = 4;

    /// <summary>
    /// How long the chain may run ahead of L1 on locked checkpoints; zero for not at all. Null for an hour on a public
    /// L1, and otherwise for what two epochs allow.
    /// </summary>
    public TimeSpan? MaxBacklog { get; init; }

    /// <summary>
    /// How long the unused chain may go without a block, in whole seconds up to a day; zero for a checkpoint in each
    /// slot. Null leaves it to each node's setting, as on contracts that do not publish the genesis file.
    /// </summary>
    public TimeSpan? LongestRest
    {
        get => Contract.HasRemedies ? field : null;
        init => field = value is { } rest ? TimeSpan.FromSeconds(Math.Ceiling(rest.TotalSeconds)) : null;
    }

    /// <summary>
    /// Slots of an epoch, which is proven at once. By default those of <see cref="MaxBacklog"/>, and 4 on a development
    /// chain without one.
    /// </summary>
    public uint EpochSlots { get => Backlog.EpochSlots; init => _epochSlots = value; }

    /// <summary>
    /// Epochs after its own in which an epoch may be proven; by default 7 days on a public L1, and otherwise 30.
    /// </summary>
    public uint ProofWindow
    {
        get => Backlog.ProofWindow;
        init => _proofWindow = value;
    }

    /// <summary>Slots after its own in which a message from L1 may be left behind; then no checkpoint passes it by.</summary>
    /// <remarks>By default 8 more than those of <see cref="MaxBacklog"/>.</remarks>
    public uint ForcedAfter { get => Backlog.ForcedAfter; init => _forcedAfter = value; }

    /// <summary>Time from a withdrawal's proof to its payment, whole seconds.</summary>
    public TimeSpan WithdrawalDelay { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// Time without a proof after which anyone may end the chain, so that users get their money without it; longer
    /// where a proof may still come. By default 30 days on a public L1, and otherwise 14.
    /// </summary>
    public TimeSpan CloseDelay
    {
        get => _closeDelay ?? Periods?.CloseDelay ?? TimeSpan.FromDays(14);
        init => _closeDelay = value;
    }

    /// <summary>
    /// Slots for which a call on L1 reserves the next place for a locked checkpoint; fewer where it cannot be proven
    /// for so long. By default four hours on a public L1, and otherwise 8.
    /// </summary>
    public uint CallWindow
    {
        get => _callWindow ?? (IsOnPublicL1 ? CountIn(TimeSpan.FromHours(4), Slot) : 8);
        init => _callWindow = value;
    }

    /// <summary>What a proposer pays that passes it by, in basis points of the stake; 0 for nothing.</summary>
    public ushort WithholdingPenalty { get; init; } = 1700;

    /// <summary>How much it has room for. With second provers the default gas target is what they sustain.</summary>
    public RollupCapacity Capacity
    {
        get => Safeguards.SecondProvers.IsEmpty ? _capacity : _capacity.ByDefault(RollupCapacity.SecondProverMegagas);
        init => _capacity = value;
    }

    /// <summary>How transactions get to whoever builds.</summary>
    public IngestMode Ingest { get; init; }

    /// <summary>With certified batches: time between two of one producer; null for 250 ms.</summary>
    public TimeSpan? BatchInterval { get; init; }

    /// <summary>With certified batches: what their certificates hold; null for ECDSA.</summary>
    public BatchScheme? BatchScheme { get; init; }

    /// <summary>The rules of certified batches, without keys; null for none. A batch lives three slots, so that it outlasts two that are lost.</summary>
    public BatchRules? Batches => Ingest == IngestMode.Certified ? new BatchRules { Interval = BatchInterval ?? new BatchRules().Interval, Lifetime = Slot * 3 } : null;

    /// <summary>The accounts of block 0.</summary>
    public ImmutableArray<GenesisAccount> Accounts { get; init; } = [];

    /// <summary>
    /// Whether block 0 has the <see cref="Predeploys"/>. One of <see cref="Accounts"/> replaces the one at its address.
    /// </summary>
    public bool WithPredeploys { get; init; } = true;

    /// <summary>
    /// Who schedules changes, and the withdrawer of the first validators; null for the payer.
    /// </summary>
    public Address? Owner { get; init; }

    /// <summary>Who gets the tips of all blocks; null for <see cref="Owner"/>, or without one the proposers.</summary>
    public Address? FeeRecipient { get; init; }

    /// <summary>Provers, guardian, periods and the rules of the validator set.</summary>
    public RollupSafeguards Safeguards { get; init; } = new();

    /// <summary>Wei that block 0 gives to accounts. No deposit on L1 backs them.</summary>
    public UInt256 UnbackedEther => Accounts.Aggregate(UInt256.Zero, (sum, account) => sum + account.Balance);

    /// <summary>Wei that each of the publisher, the keeper and the prover gets on L1; 10 ETH by default.</summary>
    public UInt256 KeyFunds { get; init; } = UInt256.Parse("10000000000000000000");

    /// <summary>A rollup on an L1 that exists: six L1 slots to a slot.</summary>
    /// <param name="l1Slot">Duration of an L1 slot.</param>
    /// <returns>The plan.</returns>
    public static RollupPlan On(TimeSpan l1Slot) => new() { L1Slot = l1Slot, Slot = l1Slot * 6 };

    /// <summary>Duration of an L1 slot on Ethereum.</summary>
    public static TimeSpan EthereumSlot { get; } = TimeSpan.FromSeconds(12);

    /// <summary>Accounts that get wei through the inbox: the payer deposits it on L1 before slot 0, and the first slots bring it.</summary>
    public ImmutableArray<(Address To, UInt256 Value)> Deposits { get; init; } = [];

    /// <summary>How committees are drawn.</summary>
    public CommitteeRules Committee => new((int)EpochSlots, CommitteeSize, CommitteeLag, CommitteeLag);

    internal BacklogPlan Backlog =>
        BacklogPlan.Of(Slot, Periods, MaxBacklog, _epochSlots, _proofWindow, _forcedAfter);

    /// <summary>The prover key of the data folder; zero while that is not made yet.</summary>
    internal Address OwnProver { get; init; }

    /// <summary>Wei that each prover of <see cref="Safeguards"/> gets on L1, the standby's too.</summary>
    internal UInt256 NamedProverFunds { get; init; }

    internal bool DoesNodeProve => Safeguards.Provers.IsEmpty
        || Safeguards.Provers.Contains(OwnProver) || Safeguards.StandbyProvers.Contains(OwnProver);

    /// <summary>Wei for that key. If it is no prover, it only pays while the keeper's key is blocked.</summary>
    internal UInt256 ProverFunds => DoesNodeProve ? KeyFunds : UInt256.Min(KeyFunds, 1_000_000_000_000_000_000UL);

    /// <summary>How many validators the payer can add afterwards; null for any number.</summary>
    internal int? PayerSeats =>
        IsOnPublicL1 && Contract.HasRemedies ? CommitteeSize - Quorum.Of(CommitteeSize) : null;

    /// <summary>The version of its contracts: this release's, or 3 for a deployment that began with it.</summary>
    internal ulong Version { get; init; } = RollupCalls.Version;

    internal IRollupContract Contract => ContractVersions.Of(Version);

    internal bool WeighsProverGas => !Safeguards.SecondProvers.IsEmpty && !IsUnweighed;

    private bool IsUnweighed { get; init; }

    private PublicPeriods? Periods => IsOnPublicL1 ? Contract.Periods : null;

    private int CommitteeLag => Backlog.CommitteeLag;

    private bool IsOnPublicL1 { get; init; }

    /// <summary>The plan with the default periods of an L1: seconds on a development chain, otherwise days.</summary>
    /// <param name="l1ChainId">L1's chain id; 31337 and 1337 are development chains.</param>
    /// <returns>The plan that a deployment there follows.</returns>
    public RollupPlan For(ulong l1ChainId) => this with { IsOnPublicL1 = !IsDevelopmentChain(l1ChainId) };

    /// <summary>Whether an L1 is one for development, whose ETH is free.</summary>
    /// <param name="l1ChainId">Its chain id.</param>
    /// <returns>True for 31337 and 1337.</returns>
    public static bool IsDevelopmentChain(ulong l1ChainId) => l1ChainId is 31_337 or 1_337;

    /// <summary>The plan of a deployment whose genesis file was fixed before prover gas was weighed.</summary>
    internal RollupPlan Unweighed()
    {
        TimeSpan chunk = _chunk ?? TimeSpan.FromSeconds(6);
        int megagas = Math.Max(RollupCapacity.UnweighedMegagas, RollupCapacity.LeastMegagas(chunk));
        return WeighsProverGas
            ? this with { Chunk = chunk, Capacity = _capacity.ByDefault(megagas), IsUnweighed = true }
            : this;
    }

    /// <summary>The timing values with a start.</summary>
    /// <param name="genesis">Start of slot 0, on a whole second.</param>
    /// <returns>The values.</returns>
    public ConsensusTiming TimingFrom(DateTimeOffset genesis)
    {
        ConsensusTiming timing = ConsensusTiming.WithDefaults(Profile, genesis, Slot, L1Slot, Chunk) with { InclusionWindow = InclusionWindow };
        TimeSpan most = (Slot * InclusionWindow) - L1Slot - Chunk;
        TimeSpan grace = timing.Grace + RestartTime < most ? timing.Grace + RestartTime : most;
        return timing with { Grace = grace > timing.Grace ? grace : timing.Grace };
    }

    /// <summary>Checks the plan.</summary>
    /// <returns>One sentence for each broken rule, with the value's name; none where all is well.</returns>
    public ImmutableArray<string> Check()
    {
        ImmutableArray<string>.Builder faults = ImmutableArray.CreateBuilder<string>();
        ConsensusTiming timing = TimingFrom(DateTimeOffset.UnixEpoch.AddDays(365));
        if (Timetable.Create(timing, LocalBudgets.ClusterFor(timing, L1Reserve)) is TimetableResult<Timetable>.Refused refused)
        {
            faults.AddRange(refused.Refusals.Select(refusal => $"{refusal.Option}: {refusal.Message}"));
        }

        if (Committee.Check() is { } committee)
        {
            faults.Add(committee);
        }

        faults.AddRange(Capacity.Check());
        faults.AddRange(Backlog.Check());
        faults.AddRange(Batches?.Check(Slot) ?? []);
        if (Batches is null && (BatchInterval is not null || BatchScheme is not null))
        {
            faults.Add("An interval and signatures of batches need --ingest certified.");
        }

        // A deposit that does not fit fails, and still counts as consumed.
        if (IsOnPublicL1 && Capacity.MegagasPerSecond < RollupCapacity.LeastMegagas(Chunk))
        {
            faults.Add($"A block needs {DepositLimits.Default.Gas} gas, or a stranger's deposits can make a user's "
                + "fail. Raise the gas target or the length of a chunk.");
        }

        if (ProofWindow < 1)
        {
            faults.Add($"{nameof(ProofWindow)} is {ProofWindow}; it is at least 1 epoch.");
        }

        if (LongestRest < TimeSpan.Zero || LongestRest > TimeSpan.FromDays(1))
        {
            faults.Add("The longest rest must be from 0 to a day.");
        }

        if (ForcedAfter < 1)
        {
            faults.Add($"{nameof(ForcedAfter)} is {ForcedAfter}; it is at least 1 slot.");
        }

        if (WithdrawalDelay < TimeSpan.Zero || CloseDelay < TimeSpan.Zero)
        {
            faults.Add($"{nameof(WithdrawalDelay)} and {nameof(CloseDelay)} must not be negative.");
        }

        if (faults.Count == 0)
        {
            RollupParameters parameters = ParametersFrom(timing.Genesis, default);
            faults.AddRange(Safeguards.Check(parameters));
            faults.AddRange(Safeguards.CheckRemedies(parameters, Contract));
        }

        return faults.ToImmutable();
    }

    /// <summary>Chosen periods and rates that endanger real money. The defaults have none.</summary>
    /// <returns>One sentence for each risk.</returns>
    public IEnumerable<string> Risks()
    {
        if (!IsOnPublicL1)
        {
            return [];
        }

        IEnumerable<string> risks =
            Safeguards.Risks(ParametersFrom(DateTimeOffset.UnixEpoch.AddDays(365), default), Contract);
        if (!Safeguards.SecondProvers.IsEmpty && Capacity.MegagasPerSecond > RollupCapacity.SecondProverMegagas)
        {
            risks = risks.Append(
                $"the gas target is above the {RollupCapacity.SecondProverMegagas} Mgas/s that a second prover "
                + "sustains on one core; give those provers a core for each such amount, and a gateway");
        }

        // See TARGET_BLOCK_GAS in contracts/src/InboxModule.sol.
        return Slot < L1Slot * 8
            ? risks
            : risks.Append("a slot has 8 L1 blocks or more, so anybody can fill the inbox faster than it drains");
    }

    /// <summary>How long users have to react to a scheduled change.</summary>
    /// <returns>Seconds; null where nobody can schedule one.</returns>
    public ulong? SecondsToReact()
    {
        RollupParameters parameters = ParametersFrom(DateTimeOffset.UnixEpoch.AddDays(365), default);
        return Safeguards.IsRenounced
            ? null
            : ReactionTime.Of(Contract, parameters.GovernanceDelay, parameters.ExitTime, parameters.MaxPause);
    }

    /// <summary>What this program cannot put into block 0.</summary>
    /// <returns>A warning if it was built without the GPL package, or an error if that cannot be loaded.</returns>
    public (string? Warning, string? Error) CheckPredeploys() => WithPredeploys ? Predeploys.Check() : default;

    /// <summary>What the contract is deployed with.</summary>
    /// <param name="genesis">Start of slot 0.</param>
    /// <param name="verifier">The contract that judges epoch proofs.</param>
    /// <returns>The parameters.</returns>
    public RollupParameters ParametersFrom(DateTimeOffset genesis, Protocol.Primitives.Address verifier)
    {
        uint slot = (uint)Slot.TotalSeconds;
        RollupParameters parameters = new()
        {
            ChainId = ChainId,
            GenesisTime = (ulong)genesis.ToUnixTimeSeconds(),
            SlotDuration = slot,
            EpochSlots = EpochSlots,
            CommitteeSize = (uint)CommitteeSize,
            CommitteeLag = (uint)CommitteeLag,
            ChurnLimit = (uint)Math.Max(8, CommitteeSize),
            InclusionWindow = (uint)InclusionWindow,
            ProofWindow = ProofWindow,
            RingSize = RollupParameters.MinRingSize(EpochSlots, ProofWindow),
            ExitDelay = RollupParameters.MinExitDelay(slot, EpochSlots, (uint)CommitteeLag, ProofWindow),
            Verifier = verifier,
            ForcedAfter = ForcedAfter,
            MaxBacklog = (uint)Backlog.Slots,
            WithdrawalDelay = (ulong)WithdrawalDelay.TotalSeconds,
            CloseDelay = Math.Max((ulong)CloseDelay.TotalSeconds, ((ulong)ProofWindow + 1) * EpochSlots * slot),
            MaxChunks = (uint)TimingFrom(genesis).MaxChunksPerSlot,
            CallWindow = (uint)Math.Min(CallWindow, (ulong)ProofWindow * EpochSlots),
            WithholdingPenalty = WithholdingPenalty,
            Owner = Safeguards.IsRenounced ? default : Owner ?? default,
            UnbackedEther = UnbackedEther,
        };
        return Safeguards.ApplyTo(parameters, IsOnPublicL1, Contract);
    }

    private static uint CountIn(TimeSpan time, TimeSpan unit) =>
        unit > TimeSpan.Zero ? (uint)Math.Ceiling(time / unit) : 1;
}
