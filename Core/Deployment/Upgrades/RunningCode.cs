using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Deployment.Upgrades;

/// <summary>What the code of a running rollup holds, and new code for it must hold too.</summary>
/// <param name="Parameters">The fixed values and the present terms, without roles and the L2's chain id.</param>
/// <param name="Contracts">The parts, without the core, whose address no view gives.</param>
/// <param name="JudgeId">The attestation judge's identity, which is a hash over the L2's chain id.</param>
/// <param name="Unproven">How many checkpoints wait for a proof.</param>
internal sealed record RunningCode(
    RollupParameters Parameters, RollupContracts Contracts, Hash256 JudgeId, ulong Unproven)
{
    /// <summary>Where the proxies of rollup and portal keep the address of their code (ERC-1967).</summary>
    internal static UInt256 CodeSlot { get; } =
        UInt256.FromBigEndian(Keccak256.Hash("eip1967.proxy.implementation"u8).ToArray()) - UInt256.One;

    /// <summary>Whether it has no checkpoint yet, and fewer validators than its smallest committee.</summary>
    internal bool AwaitsValidators { get; init; }

    private static ImmutableArray<RollupPart> Modules { get; } =
        [.. RollupContracts.Order.Where(static part => part is >= RollupPart.ValidatorModule and < RollupPart.Core)];

    /// <summary>The parts that an upgrade replaces, in the order of their creation.</summary>
    internal static ImmutableArray<RollupPart> Replaced { get; } =
        [RollupPart.FaultJudge, RollupPart.AttestationJudge, RollupPart.PortalCode, .. Modules, RollupPart.Core];

    /// <summary>Reads it as of the block of a state.</summary>
    internal static async Task<RunningCode> ReadAsync(
        IL1Client client, ulong l1ChainId, GovernanceState state, GovernanceDetails details, CancellationToken token)
    {
        PinnedViews views = new(client, state.Calls.Rollup, BlockTag.Of(state.Block), token);
        RollupContracts contracts = PartsIn(await WordAsync("parts").ConfigureAwait(false), l1ChainId);
        Bytes delay = await views.CallAsync(new L1Call(
            contracts.Addresses[RollupPart.Portal], ContractArtifact.Portal.Selector("FINALIZATION_PERIOD_SECONDS")))
            .ConfigureAwait(false);
        Bytes judge = await views.CallAsync(new L1Call(
            contracts.Addresses[RollupPart.AttestationJudge],
            ContractArtifact.Of(RollupPart.AttestationJudge).Selector("partId")))
            .ConfigureAwait(false);
        Bytes genesis = await WordAsync("genesisHash").ConfigureAwait(false);
        Bytes unbacked = await WordAsync("unbackedEther").ConfigureAwait(false);
        RollupTips? tips = RollupTips.Read(await WordAsync("tips").ConfigureAwait(false));
        views.Expect(tips is not null);
        RollupParameters parameters = new()
        {
            ChainId = 0,
            GenesisHash = new AbiReader(genesis.Span).Hash(),
            GenesisTime = await views.NumberAsync("genesisTime").ConfigureAwait(false),
            SlotDuration = await CountAsync("slotDuration").ConfigureAwait(false),
            EpochSlots = await CountAsync("epochSlots").ConfigureAwait(false),
            CommitteeSize = await CountAsync("committeeSize").ConfigureAwait(false),
            CommitteeLag = await CountAsync("committeeLag").ConfigureAwait(false),
            InclusionWindow = await CountAsync("inclusionWindow").ConfigureAwait(false),
            ProofWindow = state.ProofWindow,
            RingSize = await CountAsync("ringSize").ConfigureAwait(false),
            ExitDelay = await views.NumberAsync("exitDelay").ConfigureAwait(false),
            ForcedAfter = await CountAsync("forcedAfter").ConfigureAwait(false),
            CloseDelay = await views.NumberAsync("closeDelay").ConfigureAwait(false),
            MaxChunks = await CountAsync("maxChunks").ConfigureAwait(false),
            CallWindow = await CountAsync("callWindow").ConfigureAwait(false),
            MaxBacklog = await CountAsync("maxBacklog").ConfigureAwait(false),
            WithdrawalDelay = new AbiReader(delay.Span).UInt64(),
            UnbackedEther = new AbiReader(unbacked.Span).UInt256(),
            GovernanceDelay = state.Delay,
            MaxPause = state.MaxPause,
            Verifier = details.Verifier,
            Stake = details.Terms[RollupTerm.Stake],
            MinCommittee = (uint)Term(RollupTerm.MinCommittee),
            ChurnLimit = (uint)Term(RollupTerm.ChurnLimit),
            OpenRegistration = Term(RollupTerm.OpenRegistration) != 0,
            AbsenceWindow = Term(RollupTerm.AbsenceWindow),
            EquivocationPenalty = (ushort)Term(RollupTerm.EquivocationPenalty),
            PublicationPenalty = (ushort)Term(RollupTerm.PublicationPenalty),
            WithholdingPenalty = (ushort)Term(RollupTerm.WithholdingPenalty),
            ReporterReward = (ushort)Term(RollupTerm.ReporterReward),
            ChallengePeriod = Term(RollupTerm.ChallengePeriod),
            ShortChallengePeriod = Term(RollupTerm.ShortChallengePeriod),
            StandbyDelay = state.Contract.HasRemedies ? Term(RollupTerm.StandbyDelay) : 0,
        };
        ulong validators = await views.NumberAsync("activeCount").ConfigureAwait(false);
        return new RunningCode(
            parameters, contracts, new AbiReader(judge.Span).Hash(), tips?.PendingNumber - tips?.ProvenNumber ?? 0)
        {
            AwaitsValidators = tips?.PendingNumber == 0 && validators < parameters.MinCommittee,
        };

        Task<Bytes> WordAsync(string function) => views.CallAsync(RollupCalls.Query(function));

        async Task<uint> CountAsync(string function) => (uint)await views.NumberAsync(function).ConfigureAwait(false);

        ulong Term(RollupTerm term) => (ulong)details.Terms[term];
    }

    /// <summary>Whether the rollup judges signatures of this L2.</summary>
    internal bool IsOf(ulong chainId) => JudgeId == Keccak256.Hash(
        new AbiTuple().AddBytes("AttestationJudge"u8).Add(chainId).Add(Contracts.Rollup).Encode());

    private static RollupContracts PartsIn(Bytes answer, ulong l1ChainId)
    {
        AbiReader reader = new(answer.Span);
        ImmutableDictionary<RollupPart, Address> addresses = [];
        foreach (RollupPart part in (RollupPart[])
        [
            RollupPart.Rollup, RollupPart.Portal, RollupPart.AttestationJudge, RollupPart.FaultJudge,
            RollupPart.Governor, .. Modules,
        ])
        {
            addresses = addresses.Add(part, reader.Address());
        }

        return new RollupContracts(l1ChainId) { Addresses = addresses };
    }
}
