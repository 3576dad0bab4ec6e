using System.Collections.Concurrent;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Grains.Interfaces;
using Cloud.Grains.State;
using Cloud.Protocol.Messages;
using Cloud.Replica.Work;
using Cloud.Silo.Adapters;
using Cloud.Silo.Pipeline;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.TestingHost;

namespace Cloud.Grains.Tests.Support;

/// <summary>Three silos with the pipeline's grains, and no replica.</summary>
public sealed class PipelineCluster : IAsyncLifetime
{
    private InProcessTestCluster? _cluster;

    public PipelineCluster()
        : this(new TestRollup())
    {
    }

    internal PipelineCluster(TestRollup rollup) => Rollup = rollup;

    internal TestRollup Rollup { get; }

    internal ConcurrentDictionary<(string State, GrainId Grain), SharedGrainStorage.Record> Records { get; } = new();

    internal Func<Task> BeforeWrite { get; set; } = static () => Task.CompletedTask;

    internal InProcessTestCluster Cluster => _cluster!;

    internal IClusterClient Client => Cluster.Client;

    internal RollupGrains Grains => Rollup.Settings.GrainsOf(Client);

    public async ValueTask InitializeAsync()
    {
        InProcessTestClusterBuilder builder = new(3);
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSilo((_, silo) =>
        {
            silo.Services.AddKeyedSingleton<IGrainStorage>(GrainStates.Storage, (services, _) =>
                new SharedGrainStorage(Records, services.GetRequiredService<Serializer>())
                {
                    BeforeWrite = () => BeforeWrite(),
                });
            silo.Services.AddSingleton(Rollup.Settings);
            silo.Services.AddSingleton(Rollup.Source);
            silo.Services.AddSingleton<IValidatorKeys>(Rollup.Keys);
            silo.Services.AddSingleton<ICommittees, CommitteeCache>();
            silo.Services.AddSingleton<IWorkRunner>(new ThreadPoolWorkRunner());
            silo.Services.AddSingleton<IReexecution, ScriptedReexecution>();
            silo.Services.AddSingleton(TimeProvider.System);
            silo.Services.AddSingleton(new PipelineOptions());
            silo.Services.AddSingleton<AlarmRegistry>();
            silo.Services.AddSingleton<Spans>();
            silo.Services.AddSingleton(PipelineSiloBuilderExtensions.CreateDutyRunner);
        });
        _cluster = builder.Build();
        await _cluster.DeployAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    /// <summary>Says what re-execution would give by the chunk's number.</summary>
    private sealed class ScriptedReexecution : IReexecution
    {
        public ValueTask<bool?> ConfirmAsync(Evidence evidence, CancellationToken cancellationToken = default) =>
            new(evidence is Evidence.InvalidChunk { Proposal.Header.Index: var index } ? (index % 3) switch { 0 => true, 1 => false, _ => null } : null);
    }
}
