namespace Cloud.Tenants;

/// <summary>Where a rollup's tenants' state lives: in grains, or in the memory of a gateway without a silo.</summary>
/// <remarks>Every method can throw <see cref="TenantStoreException"/>. A command may have been applied then.</remarks>
internal interface ITenantStore
{
    /// <summary>Whether other gateways may use it too.</summary>
    bool IsShared { get; }

    /// <summary>Applies a command, and completes when the result is durable.</summary>
    Task<TenantReply> ExecuteAsync(ITenantCommand command, CancellationToken cancellationToken);

    /// <summary>Gives a part as soon as its version is not the known one; null if it stays so for a time.</summary>
    Task<TenantRecord?> WatchAsync(string part, long known, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Sends events to the webhook queue, and gives the queue after they are stored or refused.</summary>
    async Task<TenantRecord> PublishAsync(AppendEvents batch, long known, CancellationToken cancellationToken) =>
        (await ExecuteAsync(batch, cancellationToken)).Record;

    /// <summary>Reads a part.</summary>
    async Task<TenantRecord> ReadAsync(string part, CancellationToken cancellationToken) =>
        (await WatchAsync(part, -1, TimeSpan.Zero, cancellationToken))!;
}
