using Cloud.Tenants;

namespace Cloud.Gateway.Tests.Support;

/// <summary>One gateway's way to a store, which a test can cut.</summary>
internal sealed class FaultyStore(ITenantStore store) : ITenantStore
{
    private volatile bool _isCut;

    /// <summary>Whether nothing arrives, as if the gateway were killed or the store down.</summary>
    public bool IsCut
    {
        get => _isCut;
        set => _isCut = value;
    }

    /// <summary>Whether commands are applied, and then fail.</summary>
    public bool LosesAnswers { get; set; }

    public bool IsShared => store.IsShared;

    public async Task<TenantReply> ExecuteAsync(ITenantCommand command, CancellationToken cancellationToken)
    {
        TenantReply reply = IsCut ? throw Down() : await store.ExecuteAsync(command, cancellationToken);
        return LosesAnswers ? throw Down() : reply;
    }

    public async Task<TenantRecord?> WatchAsync(
        string part, long known, TimeSpan timeout, CancellationToken cancellationToken) =>
        IsCut ? throw Down() : await store.WatchAsync(part, known, timeout, cancellationToken);

    private static TenantStoreException Down() => new("The store is down.");
}
