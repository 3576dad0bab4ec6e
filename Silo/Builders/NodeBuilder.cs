using Cloud.Builder;
using Cloud.Deployment.Genesis;
using Cloud.Duties;
using Cloud.Execution.Ordering;
using Cloud.Gateway.Health;
using Cloud.Gateway.Status;
using Cloud.Replica.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Builders;

/// <summary>Connects a node to its external builder, or makes a follower one.</summary>
internal sealed class NodeBuilder(BuilderSettings settings)
{
    private readonly EngineSecret _secret = LoadSecret(settings.SecretFile);

    /// <exception cref="RollupStartException">The file cannot be read, or holds no secret.</exception>
    internal static EngineSecret LoadSecret(string path)
    {
        const string Remedy = "Make one with: openssl rand -hex 32 > FILE, and give both sides the same file.";
        try
        {
            using StreamReader file = new(path);
            char[] start = new char[256];
            string text = new string(start, 0, file.ReadBlock(start)).Trim();
            text = text.StartsWith("0x", StringComparison.Ordinal) ? text[2..] : text;
            return text.Length == 64 && text.All(char.IsAsciiHexDigit)
                ? new EngineSecret(Convert.FromHexString(text), TimeProvider.System)
                : throw new RollupStartException($"The JWT secret in {path} is not 64 hex digits.", Remedy);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new RollupStartException($"The JWT secret cannot be read: {exception.Message}", Remedy, exception);
        }
    }

    /// <summary>What the replica orders its chunks with; null on the builder's side.</summary>
    /// <exception cref="RollupStartException">The rollup cannot have a builder.</exception>
    internal ExternalBuilder? Open(GenesisConfig genesis, TimeProvider time) =>
        genesis.Batches is not null
            ? throw new RollupStartException(
                "Certified batches order this rollup's transactions, so it cannot have a builder.",
                "Run it without a builder, or deploy a rollup without --ingest certified.")
        : settings.Url.Length == 0 ? null
        : new ExternalBuilder(BuilderMode.Disabled, settings.Interval, time);

    internal void AddTo(IServiceCollection services, ReplicaNode replica)
    {
        if (replica.Builder is not { } builder)
        {
            services.AddHostedService(all => ActivatorUtilities.CreateInstance<EngineServer>(
                all, settings, _secret, all.GetService<IBuilderPolicy>() ?? new TipPolicy()));
            return;
        }

        services.AddSingleton(builder).AddSingleton(_ => new EngineClient(settings, _secret));
        services.AddSingleton(settings).AddSingleton<BuilderMonitor>();
        services.AddSingleton<IBuilderBook>(static all => all.GetRequiredService<BuilderBook>());
        services.AddHostedService(static all => all.GetRequiredService<BuilderMonitor>());
        services.AddDuties<BuilderBook>().AddDuties<BuilderStream>().AddDuties<BuilderLink>().AddDuties<BuilderFeed>();
        services.AddHealthChecks().AddCheck<BuilderMonitor>("builder", tags: [HealthEndpoints.ReadyTag]);
    }
}
