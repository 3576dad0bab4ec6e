using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Proposing;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Consensus.Voting;
using Cloud.Duties;
using Cloud.Replica.Node;
using Cloud.Replica.Sync;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Consensus.Node;

/// <summary>Registers the duties of one process. Each constructor says which others and which ports it needs.</summary>
internal static class DutyServices
{
    /// <summary>The caller adds the ports, the settings, and the <see cref="DutyScope"/> with its turns.</summary>
    internal static void AddCommitteeDuties(this IServiceCollection services, PipelineOptions options)
    {
        services.AddSingleton<LocalReplica>()
            .Forward<LocalReplica, ILocal<IReplicaReader>>(static replica => replica)
            .Forward<LocalReplica, ILocal<IBuildingReplica>>(static replica => replica)
            .Forward<LocalReplica, ILocal<IVotingReplica>>(static replica => replica)
            .Forward<LocalReplica, ILocal<IImportingReplica>>(static replica => replica)
            .Forward<TransportPorts, IGossip>(static transport => transport.Gossip)
            .Forward<TransportPorts, ISyncStatus>(static transport => transport.Sync)
            .Forward<TransportPorts, IMembership>(static transport => transport.Membership)
            .Forward<TransportPorts, IHandover>(static transport => transport.Handover)
            .Forward<TransportPorts, ISigningHost>(static transport => transport.Signing)
            .Forward<DutyScope, Requests>(scope => new Requests(options.CallTimeout, scope))
            .Forward<FeedSource, IFeedSource>(static source => source);
        services.AddSingleton<SiloDuties>().AddSingleton<MemberDuties>().AddSingleton<Residents>();

        // Attesting.
        services.AddSingleton<SiloAttester>().AddSingleton<ChunkJudge>().AddSingleton<CertificateBook>()
            .AddSingleton<Func<FlashblockAttester>>(
                static all => () => ActivatorUtilities.CreateInstance<FlashblockAttester>(all));
        if (options.Isolated)
        {
            services.AddSingleton<IsolatedVerdicts>();
        }

        // Voting and locking.
        services.AddSingleton<AgreementPulse>().AddSingleton<SituationReader>().AddSingleton<ProposalJudge>()
            .AddSingleton<VotingInbox>().AddSingleton<VoterCalls>().AddSingleton<Adoptions>()
            .AddSingleton<LockVoter>().AddSingleton<LockIntake>().AddSingleton<LockPacker>()
            .AddSingleton<EpochCommittees>().AddSingleton<PromptCommittees>();

        // Proposing, and the feed.
        services.AddSingleton<ChainDemand>().AddSingleton<PublicationSender>()
            .AddSingleton<FeedReceiver>().AddSingleton<FeedSource>()
            .AddSingleton<SlotCatchUp>().AddSingleton<ValidatorWaker>();

        services.AddLoop<SlotHeartbeat>(DutyKind.Heartbeat, static duty => duty.RunAsync);
        services.AddLoop<Agreement>(DutyKind.Attest, static duty => duty.RunAsync);
        services.AddLoop<L1Follower>(DutyKind.FollowL1, static duty => duty.RunAsync);
        services.AddLoop<ReplicaFollower>(DutyKind.FollowReplica, static duty => duty.RunAsync);
        services.AddLoop<BacklogSync>(DutyKind.Import, static duty => duty.IsNeeded ? duty.RunAsync : null);
    }

    /// <summary>Adds a duty with a loop, which runs in the silo's turns for as long as the silo does.</summary>
    internal static void AddLoop<T>(
        this IServiceCollection services, DutyKind kind, Func<T, Func<CancellationToken, Task>?> body)
        where T : class => services.AddSingleton<T>().Forward<T, SiloDuties.Loop>(duty => new(kind, () => body(duty)));

    private static IServiceCollection Forward<TFrom, TTo>(this IServiceCollection services, Func<TFrom, TTo> select)
        where TFrom : notnull
        where TTo : class => services.AddSingleton(all => select(all.GetRequiredService<TFrom>()));
}
