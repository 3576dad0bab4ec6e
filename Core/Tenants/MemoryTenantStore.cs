namespace Cloud.Tenants;

/// <summary>The tenants' state of a process without a silo, such as a relay. It ends with the process.</summary>
/// <param name="time">Times leases and waits.</param>
internal sealed class MemoryTenantStore(TimeProvider time) : ITenantStore
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TenantRecord> _parts = [];
    private readonly Dictionary<string, Pulse> _changes = [];

    /// <inheritdoc/>
    public bool IsShared { get; init; }

    /// <inheritdoc/>
    public Task<TenantReply> ExecuteAsync(ITenantCommand command, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            TenantRecord before = _parts.GetValueOrDefault(command.Part, TenantRecord.None);
            TenantReply reply = command.ApplyTo(before, time.GetUtcNow());
            _parts[command.Part] = reply.Record;
            if (reply.Record.Version != before.Version)
            {
                _changes.GetValueOrDefault(command.Part)?.Fire();
            }

            return Task.FromResult(reply);
        }
    }

    /// <inheritdoc/>
    public async Task<TenantRecord?> WatchAsync(
        string part, long known, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Task next;
        lock (_gate)
        {
            _changes.TryAdd(part, new Pulse());
            next = _changes[part].Next;
        }

        if (Changed() is null)
        {
            await Pulse.WaitAsync(next, timeout, time, cancellationToken);
        }

        return Changed();

        TenantRecord? Changed()
        {
            lock (_gate)
            {
                TenantRecord record = _parts.GetValueOrDefault(part, TenantRecord.None);
                return record.Version == known ? null : record;
            }
        }
    }
}
