using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Gateway.Health;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Replica.Node;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Silo.Health;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Rollups;

/// <summary>Sets up a node's prover, and its watch over provers and vetoes.</summary>
/// <param name="deployment">The rollup.</param>
/// <param name="own">The data folder's prover key; null in a process without keys.</param>
/// <param name="named">The prover key that a setting names in place of the data folder's; null for none.</param>
/// <param name="client">L1.</param>
internal sealed class NodeProving(RollupDeployment deployment, IL1Signer? own, IL1Signer? named, IL1Client client)
{
    /// <summary>
    /// Whether it proves also while the publisher runs on another silo, which may lack the named key. The data
    /// folder's key is on every silo.
    /// </summary>
    public bool StandsBy => HasVetoes && named is not null;

    private bool HasVetoes => deployment.Contract.HasVetoes;

    private IL1Signer? Key => named ?? own;

    private TimeSpan L1BlockTime => deployment.Genesis.Timing.L1Slot;

    public void AddWatchTo(IServiceCollection services, RollupClock clock, ReplicaNode replica, SiloOptions silo)
    {
        if (HasVetoes)
        {
            Address rollup = deployment.Genesis.Rollup;
            ProvingMonitor monitor = new(new ProofReader(client, rollup), Key?.Address);
            ProverRoster roster = new(client, deployment.L1ChainId, rollup, clock);
            services.AddSingleton(monitor).AddSingleton(roster);
            services.AddSingleton(all => new ReportBook(
                rollup,
                () => monitor.Present,
                number => replica.View.FindHeader(number)?.ComputeHash(),
                () => replica.View.Tips.Proven.Number,
                all.GetRequiredService<TimeProvider>())
            {
                IgnoresDisputes = silo.IgnoresDisputes,
            });
            services.AddSingleton(all => new ProverRules(
                all.GetRequiredService<AlarmRegistry>(), deployment.Genesis.Timing.Slot * clock.EpochSlots));
            services.AddDuties(
                all => ActivatorUtilities.CreateInstance<ChallengeWatch>(all, named is not null, L1BlockTime));
            services.AddHealthChecks().AddCheck<ProverHealthCheck>("prover", tags: [HealthEndpoints.ReadyTag]);
            if (silo.IsClustered)
            {
                services.AddDuties(all => ActivatorUtilities.CreateInstance<ReportExchange>(all, L1BlockTime / 2));
            }
        }
    }

    public Prover OpenProver(
        Follower follower,
        string folder,
        NodeSenders senders,
        RollupClock clock,
        Func<bool> isPublisher,
        TimeProvider time)
    {
        L1Sender sender = senders.ProverWith(Key!);
        ProverOptions options = new()
        {
            ChainId = deployment.L1ChainId,
            Rollup = deployment.Genesis.Rollup,
            Verifier = deployment.Verifier,
            Provers = [deployment.Prover],
            Threshold = 1,
            Clock = clock,
            Contract = deployment.Contract,
        };
        ProverAccount account = new(new ProofReader(client, options.Rollup), sender, L1BlockTime, time)
        {
            IsStandby = () => !isPublisher(),
            Folder = folder,
        };
        return new Prover(follower, Key!, null, sender, options, HasVetoes ? account : null);
    }
}
