using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Tenants;
using Cloud.Tenants;
using Orleans.Streams;

namespace Cloud.Silo.Tenants;

/// <summary>The tenants' state of a rollup in its grains.</summary>
/// <param name="grains">The rollup's grains.</param>
/// <param name="streams">The cluster's streams; null in a process that runs alone, which has none.</param>
internal sealed class GrainTenantStore(RollupGrains grains, Func<IStreamProvider>? streams) : ITenantStore
{
    // A call to a silo that has died would otherwise wait for half a minute.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    // Readers poll a stream every 100 ms.
    private static readonly TimeSpan StreamTimeout = TimeSpan.FromMilliseconds(500);

    public bool IsShared => streams is not null;

    public Task<TenantReply> ExecuteAsync(ITenantCommand command, CancellationToken cancellationToken) =>
        CallAsync(command.Part, grain => grain.Execute(command), CallTimeout, cancellationToken);

    public Task<TenantRecord?> WatchAsync(
        string part, long known, TimeSpan timeout, CancellationToken cancellationToken) =>
        CallAsync(part, grain => grain.Watch(known, timeout), timeout + CallTimeout, cancellationToken);

    /// <summary>A stream's queue is lost with its silo, so a batch that does not arrive is sent by call.</summary>
    public async Task<TenantRecord> PublishAsync(AppendEvents batch, long known, CancellationToken cancellationToken)
    {
        if (streams is not null)
        {
            StreamId id = StreamId.Create(ITenantGrain.EventStream, KeyOf(WebhookQueue.Part));
            Task sent = streams().GetStream<AppendEvents>(id).OnNextAsync(batch);
            await Pulse.WaitAsync(sent, StreamTimeout, TimeProvider.System, cancellationToken);
            if (sent.IsCompletedSuccessfully
                && await WatchAsync(WebhookQueue.Part, known, StreamTimeout, cancellationToken) is { } record
                && batch.IsSettledIn(record.As<WebhookQueue>()))
            {
                return record;
            }
        }

        return (await ExecuteAsync(batch, cancellationToken)).Record;
    }

    private string KeyOf(string part) => $"{GrainKeys.Of(grains.Rollup)}/{part}";

    private async Task<T> CallAsync<T>(
        string part, Func<ITenantGrain, Task<T>> call, TimeSpan timeout, CancellationToken token)
    {
        try
        {
            return await call(grains.Factory.GetGrain<ITenantGrain>(KeyOf(part)))
                .WaitAsync(timeout, TimeProvider.System, token);
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !token.IsCancellationRequested)
        {
            // Each storage provider has its own exceptions. Their texts name hosts, which are not for customers.
            throw new TenantStoreException(
                $"The store of the {part} failed with {exception.GetType().Name}.", exception);
        }
    }
}
