using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.Grains.Interfaces;
using Cloud.L1.Client;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Rewards;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Vault;
using Cloud.Settlement.Watching;
using Cloud.Silo.Governance;
using Cloud.Silo.Vault;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>The duties on L1 that one key pays for. Each role adds those that it has.</summary>
/// <param name="node">The shared parts.</param>
/// <param name="silo">The settings.</param>
/// <param name="keeper">The keeper's key, or a watchtower's.</param>
/// <param name="spare">Pays while a repair of that key waits in the mempool; null for none.</param>
internal sealed class NodeDuties(NodeParts node, SiloOptions silo, IL1Signer keeper, IL1Signer? spare)
{
    private readonly NodeSenders _senders = new(
        keeper,
        spare,
        node.Client,
        node.Deployment.L1ChainId,
        node.L1Policy,
        node.Options.L1Poll,
        node.Time,
        node.Alarms,
        node.Sent);

    private UInt256 EvidenceCeiling => (UInt256)silo.EvidenceMaxGwei * 1_000_000_000UL;

    private EvidenceSenderOptions EvidenceOptions => new()
    {
        Rollup = node.Deployment.Genesis.Rollup,
        Contract = node.Deployment.Contract,
    };

    /// <summary>Brings the vault's fees to L1, unless a setting turns that off.</summary>
    public void AddFeeCollection(IServiceCollection services)
    {
        if (silo.CollectsFees)
        {
            VaultService.AddTo(services, node.Deployment, _senders.Keeper, node.IsPublisher);
        }
    }

    /// <summary>Has the treasury repay a role's workers, where fees reach it.</summary>
    public void AddRepayments(IServiceCollection services, RepaymentService.Plan plan)
    {
        if (silo.CollectsFees && VaultContract.PaidTreasuryOf(node.Deployment.Genesis) is { } treasury)
        {
            RepaymentKeeper claims = new(_senders.Keeper, node.Deployment.L1ChainId, treasury);
            services.AddDuties(all => ActivatorUtilities.CreateInstance<RepaymentService>(
                all, claims, plan, node.Alarms, node.IsPublisher(all)));
        }
    }

    /// <summary>Posts locked checkpoints.</summary>
    public void AddPoster(IServiceCollection services) =>
        node.Posting.AddPosterTo(services, keeper, TurnsOf, node.IsPublisher, node.Time);

    /// <summary>Answers roll calls, and reports absent validators.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="expected">The installation's validators, even if no process has their keys.</param>
    public void AddRollCall(IServiceCollection services, ImmutableArray<Address> expected)
    {
        if (node.Deployment is { Contract.IsGoverned: true, Genesis: var genesis })
        {
            services.AddDuties(all => ActivatorUtilities.CreateInstance<RollCallService>(
                all,
                new RollCallSender(_senders.Keeper, node.Client, genesis.Rollup, genesis.Chain.ChainId),
                () => node.Keys.Signers,
                expected,
                node.IsPublisher(all),
                silo.ReportsAbsent));
        }
    }

    /// <summary>Proves epochs, draws committees, proposes outputs, and sends evidence and repairs.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="hasTurn">Whether the upkeep is this installation's now.</param>
    public void AddUpkeep(IServiceCollection services, Func<WatcherView, bool> hasTurn) =>
        services.AddHostedDuties(all => OpenUpkeep(all, hasTurn));

    /// <summary>Sends evidence, and posts the locked checkpoints that the members do not.</summary>
    public void AddWatching(IServiceCollection services) => services.AddLoops(all =>
    {
        EvidenceDuty evidence = OpenEvidence(all);

        // A watchtower comes after the members, and before the calls for the checkpoint.
        LatePublisherOptions turns = TurnsOf(all) with
        {
            Patience = node.Clock.InclusionWindow + node.Posting.Wait.MaxDelaySlots,
            YieldsToOthers = true,
        };
        return L1Loops.OfWatchtower(
            evidence, OpenLockDuties(all, turns, static _ => true), all.GetRequiredService<RollupL1>());
    });

    private L1Duties OpenUpkeep(IServiceProvider services, Func<WatcherView, bool> hasTurn)
    {
        RollupDeployment deployment = node.Deployment;
        StoredWatcher watcher = services.GetRequiredService<RollupL1>().Watcher;
        Follower follower = RebuiltRollup.Follow(
            deployment, watcher, node.Blobs, new VerifiedChain(node.Replica), node.Replica.Senders, node.Time);
        Func<bool> isPublisher = node.IsPublisher(services);
        return new L1Duties(
            node.Proving.OpenProver(follower, node.Options.DataFolder, _senders, node.Clock, isPublisher, node.Time),
            new Keeper(_senders.Keeper, deployment.Genesis.Rollup, node.Clock),
            node.Replica,
            OpenEvidence(services),
            OpenLockDuties(services, TurnsOf(services), node.Withholding.IsStakeAtRisk),
            OpenRewards(watcher.Client),
            deployment.Portal is { } portal ? new OutputProposer(_senders.Keeper, in portal) : null,
            isPublisher,
            node.Options.L1Poll,
            node.Time,
            services.GetRequiredService<ILogger<L1Duties>>(),
            node.Alarms,
            services.GetRequiredService<RollupL1>(),
            services.GetRequiredService<DutyRunner>())
        {
            ProvesAlways = node.Proving.StandsBy,
            HasUpkeepTurn = hasTurn,
            Monitor = services.GetService<ProvingMonitor>(),
        };
    }

    private EvidenceDuty OpenEvidence(IServiceProvider services) => new(
        new EvidenceSender(
            _senders.KeeperUpTo(EvidenceCeiling),
            services.GetRequiredService<RollupL1>().Watcher.Client,
            EvidenceOptions,
            node.Time),
        services.GetRequiredService<RollupGrains>(),
        services.GetRequiredService<IMeterFactory>(),
        services.GetRequiredService<ILogger<L1Duties>>());

    private LockDuties? OpenLockDuties(
        IServiceProvider services, LatePublisherOptions options, Func<WatcherView, bool> postsMissing)
    {
        if (!node.Deployment.Late.IsPossible)
        {
            return null;
        }

        GenesisConfig genesis = node.Deployment.Genesis;
        IL1Signer key = _senders.Key;
        ReplicaLocks locks = services.GetRequiredService<ReplicaLocks>();
        ContractCaller payer = new(_senders.Repairs, node.Client, genesis.Rollup);
        LockedCheckpointPoster poster = new(payer, key)
        {
            Validators = (late, blobs, token) => locks.SignAsync(node.Keys.Known, late, blobs, token),
        };
        WithholdingSender withholding = new(
            new ContractCaller(_senders.KeeperUpTo(EvidenceCeiling), node.Client, genesis.Rollup),
            node.Clock,
            EvidenceOptions,
            node.Time)
        {
            OwnValidators = () => node.Keys.Known,
            PostDelaySlots = node.Posting.Wait.MaxDelaySlots,
            IsPosting = () => services.GetService<BacklogPoster>()?.IsSending == true,
        };
        return new LockDuties(
            postsMissing,
            new CheckpointRepairer(poster, payer, locks, options, node.Time),
            silo.EvidenceMaxGwei == 0 ? null : withholding,
            locks,
            node.Calls,
            node.Alarms,
            services.GetRequiredService<IMeterFactory>(),
            services.GetRequiredService<ILogger<LockDuties>>());
    }

    private LatePublisherOptions TurnsOf(IServiceProvider services)
    {
        TimeSpan block = node.Deployment.Genesis.Timing.L1Slot;
        RollupL1 l1 = services.GetRequiredService<RollupL1>();
        return new()
        {
            Clock = node.Clock,
            Proposes = slot => l1.View?.State.Committees.GetValueOrDefault(node.Clock.EpochOf(slot)) is { } committee
                && node.Keys.Known.Contains(committee.ProposerAt(slot)),
            Patience = silo.PublishesForOthers ? 1 + node.Posting.Wait.MaxDelaySlots : null,

            // The chain waits for it, and an attempt that fails costs nothing: once in each block of L1.
            FirstRetry = block / 2,
            LongestRetry = block,
        };
    }

    private RewardCollector? OpenRewards(IL1Client stored)
    {
        if (!Address.TryParse(silo.PublicationFund, null, out Address fund))
        {
            return null;
        }

        RewardCollectorOptions options = new()
        {
            Fund = fund,
            Rollup = node.Deployment.Genesis.Rollup,
            Clock = node.Clock,
            DeploymentBlock = node.Deployment.DeploymentBlock,
            IsOwn = publisher => publisher == keeper.Address || node.Keys.Known.Contains(publisher),
        };
        return new RewardCollector(
            new PublicationFund(_senders.KeeperUpTo(EvidenceCeiling), node.Client), stored, options, node.Time);
    }
}
