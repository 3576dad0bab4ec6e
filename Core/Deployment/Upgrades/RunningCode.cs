using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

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
        (Solidity.Links links, Solidity.Modules modules) = await views.ReadAsync(RollupAbi.Parts).ConfigureAwait(false);
        ulong delay = await views.ReadAsync(links.Portal, PortalAbi.FinalizationPeriodSeconds).ConfigureAwait(false);
        Hash256 judge = await views.ReadAsync(links.AttestationJudge, AttestationJudgeAbi.PartId).ConfigureAwait(false);
        (ulong pending, _, _, ulong proven, _) = await views.ReadAsync(RollupAbi.Tips).ConfigureAwait(false);
        RollupParameters parameters = new()
        {
            ChainId = 0,
            GenesisHash = await views.ReadAsync(RollupAbi.GenesisHash).ConfigureAwait(false),
            GenesisTime = await views.ReadAsync(RollupAbi.GenesisTime).ConfigureAwait(false),
            SlotDuration = (uint)await views.ReadAsync(RollupAbi.SlotDuration).ConfigureAwait(false),
            EpochSlots = (uint)await views.ReadAsync(RollupAbi.EpochSlots).ConfigureAwait(false),
            CommitteeSize = (uint)await views.ReadAsync(RollupAbi.CommitteeSize).ConfigureAwait(false),
            CommitteeLag = (uint)await views.ReadAsync(RollupAbi.CommitteeLag).ConfigureAwait(false),
            InclusionWindow = (uint)await views.ReadAsync(RollupAbi.InclusionWindow).ConfigureAwait(false),
            ProofWindow = state.ProofWindow,
            RingSize = (uint)await views.ReadAsync(RollupAbi.RingSize).ConfigureAwait(false),
            ExitDelay = await views.ReadAsync(RollupAbi.ExitDelay).ConfigureAwait(false),
            ForcedAfter = (uint)await views.ReadAsync(RollupAbi.ForcedAfter).ConfigureAwait(false),
            CloseDelay = await views.ReadAsync(RollupAbi.CloseDelay).ConfigureAwait(false),
            MaxChunks = (uint)await views.ReadAsync(RollupAbi.MaxChunks).ConfigureAwait(false),
            CallWindow = (uint)await views.ReadAsync(RollupAbi.CallWindow).ConfigureAwait(false),
            MaxBacklog = (uint)await views.ReadAsync(RollupAbi.MaxBacklog).ConfigureAwait(false),
            WithdrawalDelay = delay,
            UnbackedEther = await views.ReadAsync(RollupAbi.UnbackedEther).ConfigureAwait(false),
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
        ulong validators = await views.ReadAsync(RollupAbi.ActiveCount).ConfigureAwait(false);
        return new RunningCode(parameters, PartsOf(links, modules, l1ChainId), judge, pending - proven)
        {
            AwaitsValidators = pending == 0 && validators < parameters.MinCommittee,
        };

        ulong Term(RollupTerm term) => (ulong)details.Terms[term];
    }

    /// <summary>Whether the rollup judges signatures of this L2.</summary>
    internal bool IsOf(ulong chainId) => JudgeId == Keccak256.Hash(
        new AbiTuple().AddBytes("AttestationJudge"u8).Add(chainId).Add(Contracts.Rollup).Encode());

    private static RollupContracts PartsOf(Solidity.Links links, Solidity.Modules modules, ulong l1ChainId) =>
        new(l1ChainId)
       
    {
                Addresses = ImmutableDictionary<RollupPart, Address>.Empty
                    .Add(RollupPart.Rollup, links.Rollup)
                    .Add(RollupPart.Portal, links.Portal)
                    .Add(RollupPart.AttestationJudge, links.AttestationJudge)
                    .Add(RollupPart.FaultJudge, links.FaultJudge)
                    .Add(RollupPart.Governor, links.Governor)
                    .Add(RollupPart.ValidatorModule, modules.ValidatorModule)
                    .Add(RollupPart.InboxModule, modules.InboxModule)
                    .Add(RollupPart.ProofModule, modules.ProofModule)
                    .Add(RollupPart.EvidenceModule, modules.EvidenceModule)
                    .Add(RollupPart.GovernanceModule, modules.GovernanceModule),
            };
}
