using Cloud.Deployment.Genesis;
using Cloud.Deployment.Validators;
using Cloud.Duties;
using Cloud.Gateway.Health;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Status;
using Cloud.Grains.State;
using Cloud.Grains.Validators;
using Cloud.Silo.Keys;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cloud.Silo.Operating;

/// <summary>Adds what stands behind the operator API: this process alone, or its cluster.</summary>
/// <param name="genesis">The rollup.</param>
/// <param name="validators">The process's keys.</param>
/// <param name="registry">L1, with this process's payer.</param>
/// <param name="folder">The hosted validators of its data folder.</param>
/// <param name="proofWindow">How long an epoch may be proven. No stake is withdrawn sooner.</param>
/// <param name="time">The clock.</param>
internal sealed class OperatingServices(
    GenesisConfig genesis, SiloValidatorKeys validators, ValidatorRegistry registry, Func<FolderValidatorStore> folder,
    TimeSpan proofWindow, TimeProvider time)
{
    /// <inheritdoc cref="HostedValidators.Refusal"/>
    internal string? Refusal { get; init; }

    internal void AddAlone(IServiceCollection services) =>
        services.AddSingleton<IHostedValidators>(_ => Hosted(folder()));

    /// <summary>Call it after the silo is added: its polls need the silo's storage.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="cipher">Encrypts hosted keys; null in a process that is only a gateway.</param>
    /// <param name="isGateway">Whether the process serves users.</param>
    internal void AddClustered(IServiceCollection services, ValidatorKeyCipher? cipher, bool isGateway)
    {
        services.AddSingleton(all => new SharedValidatorStore(
            folder(),
            all.GetRequiredKeyedService<IGrainStorage>(GrainStates.Storage),
            genesis.Rollup,
            validators,
            cipher,
            all.GetRequiredService<IHostApplicationLifetime>(),
            all.GetRequiredService<ILogger<SharedValidatorStore>>()));
        AddPoll<SharedValidatorStore>(services, "read-validators", static (store, _) => store.RefreshAsync());
        if (cipher is not null)
        {
            services.AddSingleton(all => Hosted(all.GetRequiredService<SharedValidatorStore>()));
            services.AddSingleton<IStakingDesk, StakingDesk>();
        }

        if (isGateway)
        {
            services.AddSingleton<IHostedValidators, GrainHostedValidators>();
            services.AddSingleton<GrainPublisherSource>();
            services.AddSingleton<IPublisherSource>(all => all.GetRequiredService<GrainPublisherSource>());
            AddPoll<GrainPublisherSource>(services, "read-publisher", static (one, token) => one.RefreshAsync(token));
        }
        else
        {
            services.AddSingleton<IHostedValidators>(all => all.GetRequiredService<HostedValidators>());
            services.AddSingleton<SiloDrain>();
            services.AddHealthChecks().AddCheck<SiloDrain>("drain", tags: [HealthEndpoints.ReadyTag]);
        }
    }

    private HostedValidators Hosted(IValidatorStore store) =>
        new(validators.Add, registry, genesis.Chain.ChainId, store, time)
        {
            RepeatWindow = proofWindow,
            Refusal = Refusal,
        };

    /// <summary>Copies something that the processes of a cluster share into this one, once in each L1 block.</summary>
    private void AddPoll<T>(IServiceCollection services, string name, Func<T, CancellationToken, Task> read)
        where T : notnull => services.AddLoops(all =>
    [
        DutyLoop.Every(
            name,
            genesis.Timing.L1Slot,
            time,
            token => read(all.GetRequiredService<T>(), token).WaitAsync(token)),
    ]);
}
