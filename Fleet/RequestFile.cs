using Cloud.Tenants;

namespace Cloud.Fleet;

/// <summary>The host's own requests with idempotency keys. It has no grains, and its folder is locked.</summary>
internal sealed class RequestFile(string folder, TimeProvider time)
{
    private const string Name = ".requests.json";

    private readonly Lock _gate = new();
    private TenantRecord? _record;

    /// <summary>Applies a command, and returns when its result is durable.</summary>
    /// <exception cref="IOException">The file is damaged, or cannot be written.</exception>
    internal Task<TenantReply> ExecuteAsync(ITenantCommand command)
    {
        lock (_gate)
        {
            _record ??= new TenantRecord(0, Load());
            TenantReply reply = command.ApplyTo(_record, time.GetUtcNow());
            if (reply.Record.Version != _record.Version)
            {
                FleetFile.Save(folder, Name, reply.Record.As<TenantRequests>());
            }

            _record = reply.Record;
            return Task.FromResult(reply);
        }
    }

    /// <summary>The process that had the folder before is dead, so no repetition waits for its leases.</summary>
    private TenantRequests? Load() => FleetFile.Load<TenantRequests>(folder, Name) is { } stored
        ? new([.. stored.Entries.Select(static entry => entry with { Runner = null })])
        : null;
}
