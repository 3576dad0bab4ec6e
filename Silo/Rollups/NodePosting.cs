using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Work;
using Cloud.Network.Node;
using Cloud.Network.Ports;
using Cloud.Replica.Node;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Silo.Adapters;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Rollups;

/// <summary>Sets up a node's posting of locked checkpoints, and its signing of batches.</summary>
internal sealed class NodePosting(
    RollupDeployment deployment, RollupNodeOptions options, RollupClock clock, ReplicaNode replica, BlobArchive blobs)
{
    private readonly LockedBacklog _backlog = new(replica, blobs);

    /// <summary>What the publisher posts besides timely publications; null where no poster runs.</summary>
    public IBacklog? Backlog => deployment.Late.IsPossible && options.DoesL1Duties ? _backlog : null;

    /// <summary>How long checkpoints wait to save money.</summary>
    public WaitRule Wait =>
        PostDelay.RuleOf(PostsBatches ? options.MaxPostDelay : TimeSpan.Zero, deployment.Genesis.Timing, clock);

    private bool PostsBatches => deployment.Contract.LocksNameBlobs && options.DoesL1Duties;

    /// <summary>Lets the process's validators sign batches, and its peers exchange the blobs of locks.</summary>
    public void AddPackerTo(IServiceCollection services)
    {
        services.AddSingleton<IBlobShelf>(new ArchivedBlobs(blobs));
        services.AddSingleton(all => new BatchPacker(
            _backlog, all.GetRequiredService<ReplicaLocks>(), () => all.GetRequiredService<RollupL1>().View));
    }

    /// <summary>Runs the poster, if there is a <see cref="Backlog"/>.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="signer">Signs the publication of a single checkpoint.</param>
    /// <param name="turns">Whose turn it is.</param>
    /// <param name="isPublisher">Whether this process publishes.</param>
    /// <param name="time">The clock.</param>
    public void AddPosterTo(
        IServiceCollection services,
        IL1Signer signer,
        Func<IServiceProvider, LatePublisherOptions> turns,
        Func<IServiceProvider, Func<bool>> isPublisher,
        TimeProvider time)
    {
        if (Backlog is null)
        {
            return;
        }

        services.AddSingleton(all =>
        {
            Publisher publisher = all.GetRequiredService<Publisher>();
            PostingDrafter drafter = new(
                publisher,
                all.GetRequiredService<ReplicaLocks>(),
                all.GetRequiredService<BatchPacker>(),
                BacklogDuty.VoterOf(
                    ActivatorUtilities.CreateInstance<GrainBatchSigners>(all), all.GetService<PeerNetwork>()),
                signer,
                deployment.Genesis.Context,
                clock);
            ReportBook? reports = all.GetService<ReportBook>();
            return new BacklogPoster(publisher, drafter, turns(all), time)
            {
                DisputedBlock = () => reports?.DisputedBlock,
                IsPublisher = isPublisher(all),
            };
        });
        services.AddDuties(all =>
            ActivatorUtilities.CreateInstance<BacklogDuty>(all, new PollTimes(options.L1Poll, time)));
    }
}
