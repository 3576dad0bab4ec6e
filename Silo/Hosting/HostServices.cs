using System.Globalization;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Validators;
using Cloud.Duties;
using Cloud.Explorer;
using Cloud.Gateway;
using Cloud.Gateway.Health;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Sponsoring;
using Cloud.Gateway.Status;
using Cloud.Grains.Interfaces;
using Cloud.L1.Sending;
using Cloud.Migrations;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Silo.Builders;
using Cloud.Silo.Governance;
using Cloud.Silo.Health;
using Cloud.Silo.Operating;
using Cloud.Silo.Peering;
using Cloud.Silo.Pipeline;
using Cloud.Silo.Providers;
using Cloud.Silo.Repair;
using Cloud.Silo.Roles;
using Cloud.Silo.Rollups;
using Cloud.Silo.Tenants;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cloud.Silo.Hosting;

/// <summary>Adds everything to a rollup's host: its log, the node, the operator's services and the gateway.</summary>
/// <remarks>Services start in the order of these calls, and stop in reverse.</remarks>
internal sealed class HostServices(RollupHostOptions options, SiloOptions silo, RollupNode node, NodeRepair repair)
{
    private NodeParts Parts => node.Parts;

    private GenesisConfig Genesis => Parts.Deployment.Genesis;

    /// <summary>The dashboard's files: beside the program, or where the repository builds them.</summary>
    public static string FindDashboard()
    {
        for (DirectoryInfo? at = new(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            string folder = Path.Combine(at.FullName, "dashboard", "dist");
            if (File.Exists(Path.Combine(folder, "index.html")))
            {
                return folder;
            }
        }

        return "";
    }

    public void AddTo(WebApplicationBuilder builder, NodePeering peering, NodeBuilder? blockBuilder)
    {
        IServiceCollection services = builder.Services;
        AddLogging(builder);
        services.AddSingleton(Options.Create(silo));
        services.AddSingleton(Parts.Time).AddSingleton(Parts.Deployment);
        services.AddSingleton(new WebhookSeal(options.KeyPassword));
        node.AddTo(builder, silo);
        peering.AddTo(services, node.Role.DependsOnPeers);
        blockBuilder?.AddTo(services, node.Replica);
        AddOperating(services);
        services.AddSingleton<IAttendanceSource, SlasherRecords>();
        services.AddSingleton<IFaultSource, SlasherRecords>();
        builder.Configuration["Gateway:Status:DashboardFolder"] ??= FindDashboard();
        builder.Configuration["Gateway:Status:L1ChainId"] ??=
            Parts.Deployment.L1ChainId.ToString(CultureInfo.InvariantCulture);
        _ = RoleChoice.ServesUsers(silo)
            ? services.AddGateway(builder.Configuration).AddTenantFiles()
                .AddSingleton<IGatewayModule, ExplorerModule>()
                .AddSponsoring(options.KeyPassword, !RollupPlan.IsDevelopmentChain(Parts.Deployment.L1ChainId))
            : services.AddMetricsExport().AddAlarms();
        services.AddHealthChecks().AddCheck<NodeHealthCheck>("silo", tags: [HealthEndpoints.ReadyTag]);
        AddWatches(services);
        builder.AddClusterStoreWatch(silo, HealthEndpoints.ReadyTag);
    }

    private void AddLogging(WebApplicationBuilder builder)
    {
        builder.Logging.SetMinimumLevel(options.LogLevel).AddFilter("Microsoft", LogLevel.Warning);

        // At any other level the server makes an activity and a scope for each request, which nobody reads.
        builder.Logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);

        // Orleans would tell each attempt to reach a dead silo twice; whoever called hears of the last one.
        builder.Logging.AddFilter("Polly", LogLevel.None);
        string format = builder.Configuration["Logging:Console:FormatterName"] ?? HostLogFormatter.FormatterName;
        builder.Logging.AddConsole(console => console.FormatterName = format)
            .AddConsoleFormatter<HostLogFormatter, HostLogOptions>(log => log.Rollup = options.Name);
        if (!silo.IsClustered && options.LogLevel >= LogLevel.Warning)
        {
            // Alone, a silo warns of what nobody can do anything about: the kind of collector, and jumps of a clock
            // that stood still while the process did not run.
            builder.Logging.AddFilter("Orleans", LogLevel.Error);
        }
    }

    private void AddWatches(IServiceCollection services)
    {
        RestorePause pause =
            new(node.Replica.Timetable.Consensus, node.Role.Signs ? RollupBackup.SignFrom(options.DataFolder) : 0);
        services.AddSingleton(all => new SyncWatch(
            node.Replica,
            all.GetRequiredService<RollupL1>(),
            node.Alarms,
            () => repair.Replaced is [.., var (_, cause)] ? cause : null,
            pause,
            () => silo.IsClustered && node.Replica.Options.LongestRest > TimeSpan.Zero
                && all.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values
                    .Count(static member => member.Status == SiloStatus.Active) > 1,
            Parts.Time.GetUtcNow())
        {
            WaitsForSilo = () => all.GetRequiredService<SiloNode>().WaitsForSilo,
        });
        services.AddHealthChecks().AddCheck<SyncWatch>(SyncWatch.Name, tags: [HealthEndpoints.ReadyTag]);
        if (Parts.Deployment.Contract.IsGoverned)
        {
            services.AddSingleton(
                all => ActivatorUtilities.CreateInstance<UpgradeService>(all, Parts.Deployment, options.DataFolder));
            services.AddLoops(static all => all.GetRequiredService<UpgradeService>().Loops());
            services.AddHealthChecks().AddCheck<UpgradeService>(UpgradeService.Name, tags: [HealthEndpoints.ReadyTag]);
        }

        if (!RollupPlan.IsDevelopmentChain(Parts.Deployment.L1ChainId))
        {
            services.AddDuties(_ => new GateWatch(
                node.Replica.Rules.Governance!,
                Parts.Client,
                Parts.Deployment,
                FindOwnKeys(),
                node.Alarms,
                Parts.Time));
        }

        services.AddSingleton(
            all => new StakeLog(all.GetRequiredService<RollupL1>().Watcher, Genesis.Timing.L1Slot));
    }

    private Address[] OwnValidators() => [.. Parts.Keys.Known, .. options.HostValidators?.Invoke(Genesis.Rollup) ?? []];

    private OwnKeys FindOwnKeys()
    {
        IEnumerable<Address> paying =
            from payer in node.Role.PayersOf(Parts.Options) where payer.Item1 != "prover" select payer.Item2;
        Address[] payers = options.HasDefaultPayer ? [] : [options.Payer.Address];
        return new(Parts.Deployment.Prover, [.. Parts.Keys.Known, .. paying, .. payers]);
    }

    private void AddOperating(IServiceCollection services)
    {
        services.AddSingleton<IValidatorControl>(all => new GrainValidatorControl(
            all.GetRequiredService<RollupGrains>(), Parts.Keys, all.GetService<SharedValidatorStore>()));
        RollupDeployment deployment = Parts.Deployment;
        TimeSpan timeout = Genesis.Timing.L1Slot * 20;
        L1Sender payer = new(
            Parts.Client, options.Payer, deployment.L1ChainId, timeout, Parts.Options.L1Poll, TimeProvider.System)
        {
            Policy = Parts.L1Policy,
            Journal = new SendJournal { Turn = options.PayerTurn },
        };
        OperatingServices operating = new(
            Genesis,
            Parts.Keys,
            new ValidatorRegistry(Parts.Client, payer, Genesis.Rollup),
            () => new FolderValidatorStore(options.DataFolder, options.KeyPassword),
            Genesis.Timing.Slot * Genesis.Committee.SlotsPerEpoch * deployment.ProofWindow,
            Parts.Time)
        {
            Refusal = options.HasPayerOn(deployment.L1ChainId) ? null : RollupHostOptions.NoPayer,
        };
        services.AddSingleton(options.PayerAccess);
        Address? sender = silo.IsClustered || operating.Refusal is not null ? null : payer.Address;
        services.AddSingleton(new ValidatorReader(Parts.Client, Genesis.Rollup, sender, OwnValidators)
        {
            MayLeaveStakeToPayer = RollupPlan.IsDevelopmentChain(deployment.L1ChainId),
        });
        node.Role.AddOperating(services, operating, deployment, silo);
    }
}
