using System.Threading.Channels;
using Cloud.Builder;
using Cloud.Duties;
using Cloud.Execution.Ordering;
using Cloud.Gateway.Status;
using Cloud.Tenants;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Builders;

/// <summary>Keeps the builder's mode and who built each chunk in grain state, and holds a copy of both.</summary>
/// <remarks>The proposer never waits for it. The builder is disabled until the stored mode has been read.</remarks>
internal sealed partial class BuilderBook(
    BuilderSettings settings,
    ExternalBuilder builder,
    BuilderStream stream,
    ITenantStore store,
    ILogger<BuilderBook> logger) : IDutyService, IBuilderBook
{
    // The characters that are stored, by the value of BuiltBy.
    private const string Marks = "lb+";

    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly Channel<NoteBuilt> _notes = Channel.CreateBounded<NoteBuilt>(
        new BoundedChannelOptions(256) { FullMode = BoundedChannelFullMode.DropOldest });

    private volatile BuilderHistory _history = BuilderHistory.Empty;
    private long _configVersion = -1;

    public BuilderStanding Standing
    {
        get
        {
            NoteBuilt? newest = _history.Newest;
            BuilderFailure? fault = builder.Mode == BuilderMode.Disabled ? null
                : stream.Outage is { } outage ? new(outage.Name, outage.Detail)
                : newest is { Reason: { } reason, Detail: { } detail } ? new(reason, detail)
                : null;
            return new BuilderStanding(builder.Mode, OfMark(newest?.Mark), fault);
        }
    }

    public BuiltBy? FindBuiltBy(ulong slot, uint index) => OfMark(_history.Find(slot, index));

    public async Task<bool> TrySetModeAsync(string? name)
    {
        if (BuilderNames.ModeOf(name) is null)
        {
            return false;
        }

        TakeMode((await store.ExecuteAsync(new SetBuilderMode(name!), CancellationToken.None)).Record);
        return true;
    }

    /// <summary>Queues who ordered a chunk that this process has sealed.</summary>
    internal void Note(ulong slot, uint index, BuiltBy by)
    {
        BuilderFault? fault = builder.Fault;
        _notes.Writer.TryWrite(new NoteBuilt(slot, index, Marks[(int)by], fault?.Name, fault?.Detail));
    }

    public IEnumerable<DutyLoop> Loops() =>
    [
        Watch("builder-mode", TenantConfig.Part, TakeMode),
        Watch("builder-history", BuilderHistory.Part, record => _history = record.As<BuilderHistory>()),
        DutyLoop.Endless(new DutyKind("builder-notes"), StoreAsync),
    ];

    private static BuiltBy? OfMark(char? mark) =>
        mark is { } known ? (BuiltBy)Marks.IndexOf(known, StringComparison.Ordinal) : null;

    private void TakeMode(TenantRecord record)
    {
        lock (_gate)
        {
            // The answer to a watch can cross that to a change.
            if (record.Version > _configVersion)
            {
                _configVersion = record.Version;
                builder.Mode = BuilderNames.ModeOf(record.As<TenantConfig>().BuilderMode ?? settings.Mode)
                    ?? BuilderMode.Disabled;
            }
        }
    }

    private DutyLoop Watch(string name, string part, Action<TenantRecord> take)
    {
        // A silo that stops answers at once, hence the pause.
        long known = -1;
        return DutyLoop.Every(name, Pause, TimeProvider.System, async token =>
        {
            try
            {
                if (await store.WatchAsync(part, known, WatchTimeout, token) is { } record)
                {
                    known = record.Version;
                    take(record);
                }
            }
            catch (TenantStoreException exception)
            {
                LogUnavailable(exception);
            }
        });
    }

    private async Task StoreAsync(CancellationToken token)
    {
        await foreach (NoteBuilt note in _notes.Reader.ReadAllAsync(token))
        {
            while (!await TryStoreAsync(note, token))
            {
                await Task.Delay(Pause, TimeProvider.System, token);
            }
        }
    }

    private async Task<bool> TryStoreAsync(NoteBuilt note, CancellationToken token)
    {
        try
        {
            await store.ExecuteAsync(note, token);
            return true;
        }
        catch (TenantStoreException exception)
        {
            LogUnavailable(exception);
            return false;
        }
    }

    // The alarms of the tenants' store tell the operator.
    [LoggerMessage(1, LogLevel.Debug, "The builder's state cannot be read or stored for now")]
    private partial void LogUnavailable(Exception exception);
}
