using Cloud.Grains.Interfaces.Tenants;
using Cloud.Grains.State;
using Cloud.Tenants;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace Cloud.Grains.Tenants;

/// <summary>Stores one part of the tenants' state, applies commands to it in turn, and tells who watches it.</summary>
/// <remarks>Leases run on the machine's clock: that of a local L1 stops while the process shuts down.</remarks>
[ImplicitStreamSubscription(ITenantGrain.EventStream)]
internal sealed class TenantGrain(
    [PersistentState("tenant", GrainStates.Storage)] IPersistentState<TenantGrainState> stored,
    Serializer serializer,
    IHostApplicationLifetime lifetime) : Grain, ITenantGrain, IStreamSubscriptionObserver
{
    private readonly Pulse _changed = new();
    private TenantRecord _record = TenantRecord.None;
    private bool _isStale;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _record = Stored();
        return Task.CompletedTask;
    }

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<AppendEvents>().ResumeAsync((batch, _) => Execute(batch));

    public async Task<TenantReply> Execute(ITenantCommand command)
    {
        if (_isStale)
        {
            await stored.ReadStateAsync();
            Show(Stored());
        }

        TenantReply reply = command.ApplyTo(_record, TimeProvider.System.GetUtcNow());
        if (reply.Record.Version != _record.Version)
        {
            // After a failed write nobody knows what is stored, so no watcher is answered until it is read again.
            stored.State.Record = serializer.SerializeToArray(reply.Record);
            try
            {
                await stored.WriteStateAsync();
            }
            catch
            {
                _isStale = true;
                _changed.Fire();
                DeactivateOnIdle();
                throw;
            }
        }

        Show(reply.Record);
        return reply;
    }

    public async Task<TenantRecord?> Watch(long known, TimeSpan timeout)
    {
        if (_record.Version == known && !_isStale)
        {
            // A silo that stops waits for its calls.
            await _changed.Next.WaitAsync(timeout, TimeProvider.System, lifetime.ApplicationStopping).ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        }

        return _isStale ? throw new IOException("The last write failed; the state is being read again.")
            : _record.Version == known ? null
            : _record;
    }

    private TenantRecord Stored() =>
        stored.State.Record is { } bytes ? serializer.Deserialize<TenantRecord>(bytes)! : TenantRecord.None;

    private void Show(TenantRecord record)
    {
        bool isNew = record.Version != _record.Version;
        (_record, _isStale) = (record, false);
        if (isNew)
        {
            _changed.Fire();
        }
    }
}
