using Cloud.Consensus.Signing;
using Cloud.Grains.Signing;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Silo;
using Cloud.Silo.Archiving;
using Cloud.Silo.Clustering;
using Cloud.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cloud.Grains.Tests.Signing;

/// <summary>Processes on one store: the format that they use, and what they do when the store goes back.</summary>
public sealed class ClusterRecordTests : IDisposable
{
    private const ulong Slot = TestRollup.Slot;
    private const string Restored = "was restored to an earlier time";

    private readonly TestRollup _rollup = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-record-").FullName;
    private readonly Dictionary<string, SiloStatus> _members = [];
    private readonly List<SigningHost> _hosts = [];
    private readonly Clock _time = new();
    private readonly SigningHost _store;
    private Func<Task> _migrate = static () => Task.CompletedTask;

    public ClusterRecordTests()
    {
        _hosts.Add(_store = new SigningHost(_rollup));
        MoveTo(Slot);
    }

    public void Dispose()
    {
        _hosts.ForEach(static host => host.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    [InlineData(5)]
    public async Task The_format_is_stored_before_a_process_joins_and_once_the_earlier_release_is_silent(int format)
    {
        ClusterGuard other = await WriteAsEarlierAsync(format);
        Task<(SigningHost, ClusterPulse)> joining = JoinAsync("next");
        await _time.Waits.Task;
        Assert.Equal(format, (await other.ReadAsync()).Format);
        _time.Now += ClusterRecord.Presence;
        await joining;
        Assert.Equal(StoredFormat.Number, (await other.ReadAsync()).Format);
    }

    [Fact]
    public async Task A_process_does_not_join_while_the_earlier_release_runs_and_names_it()
    {
        await WriteAsEarlierAsync(4, _time.Now + ClusterRecord.Presence);
        Task<(SigningHost, ClusterPulse)> joining = JoinAsync("next");
        await _time.Waits.Task;
        _time.Now += ClusterRecord.Presence;
        Exception refusal = await Assert.ThrowsAsync<ClusterFormatException>(() => joining);
        Assert.Equal("The process old runs with format 4, and this release needs format 6.", refusal.Message);
        Assert.Equal(4, (await _hosts[^1].Guard!.ReadAsync()).Format);
    }

    [Fact]
    public async Task Each_start_migrates_until_one_has_finished_and_the_earlier_release_stays_out_meanwhile()
    {
        ClusterGuard other = await WriteAsEarlierAsync(5, _time.Now - ClusterRecord.Presence);
        int runs = 0;
        _migrate = () => ++runs == 1 ? Task.FromException(new IOException("killed")) : Task.CompletedTask;
        await Assert.ThrowsAsync<IOException>(() => JoinAsync("first"));
        Assert.Equal(StoredFormat.Number, (await other.ReadAsync()).Format);

        await JoinAsync("second");
        await JoinAsync("third");
        Assert.Equal(2, runs);
    }

    [Fact]
    public async Task A_member_that_knows_no_formats_is_named()
    {
        (_, ClusterPulse pulse) = await JoinAsync("next");
        _members["ancient"] = SiloStatus.Active;
        Assert.StartsWith("ancient ", (await pulse.CheckAsync())!.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(StoredFormat.Number + 1, "knows formats up to")]
    [InlineData(StoredFormat.Number + 2, "knows formats up to")]
    public async Task A_release_that_lacks_the_format_is_refused(int format, string cause)
    {
        await (await JoinAsync("other")).Host.Guard!.WriteAsync(record => record with { Format = format });
        Exception refusal = await Assert.ThrowsAsync<ClusterFormatException>(() => JoinAsync("this"));
        Assert.Contains($"uses format {format}, and this release {cause}", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_loss_of_one_write_stops_the_key_in_all_processes_until_its_slots_have_passed(bool isLog)
    {
        (SigningHost one, ClusterPulse pulse) = await JoinAsync("one");
        (SigningHost two, _) = await JoinAsync("two");
        await pulse.CheckAsync();
        SigningLedger ledger = await one.OpenAsync();
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0)));
        Action restore = Back();
        Assert.IsType<LedgerOutcome.Signed>(await SignAsync(ledger, 1, ""));
        restore();

        // The places of this log are rows of their own, so only a new activation reads it again.
        Assert.IsType<LedgerOutcome.Refused>(await SignAsync(isLog ? await one.OpenAsync() : ledger, 2, ""));
        Assert.IsType<LedgerOutcome.Refused>(await SignAsync(await two.OpenAsync(), 1, "other"));
        Assert.Equal(Restored, (await pulse.CheckAsync())?.State);

        ulong later = Slot + 1 + (ulong)_rollup.Settings.Timetable.Consensus.Timing.InclusionWindow;
        MoveTo(later);
        Assert.Null(await pulse.CheckAsync());
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, later)));

        Task<LedgerOutcome> SignAsync(SigningLedger signer, uint index, string variant)
        {
            Statement chunk = _rollup.Header(index, variant).Statement;
            return isLog
                ? signer.SignAsync(variant is "" ? Payload(index) : Other(Payload(index)))
                : signer.SignAsync(chunk.Duty, _rollup.Settings.Domains.MessageOf(chunk));
        }
    }

    [Fact]
    public async Task A_key_that_finds_its_part_of_a_loss_late_does_not_prolong_the_pause()
    {
        (SigningHost host, ClusterPulse pulse) = await JoinAsync("one");
        SigningLedger ledger = await host.OpenAsync();
        Action restore = Back();
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0)));
        await pulse.CheckAsync();
        restore();
        Assert.Equal(Restored, (await pulse.CheckAsync())?.State);
        MoveTo(Slot + 9);
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, Slot + 9)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_process_that_starts_on_its_folder_signs_nothing_if_the_store_went_back(bool isRestored)
    {
        (SigningHost first, ClusterPulse pulse) = await JoinAsync("first");
        await pulse.CheckAsync();
        Action restore = Back();
        Assert.IsType<LedgerOutcome.Signed>(await (await first.OpenAsync()).SignAsync(Payload(0)));
        await pulse.CheckAsync();
        if (isRestored)
        {
            restore();
        }

        (SigningHost again, pulse) = await JoinAsync("again", folder: "first");
        SigningLedger ledger = await again.OpenAsync();
        Assert.IsType<LedgerOutcome.Refused>(await ledger.SignAsync(Other(Payload(0))));
        Assert.Equal(!isRestored, await ledger.SignAsync(Payload(1)) is LedgerOutcome.Signed);
        Assert.Equal(isRestored ? Restored : null, (await pulse.CheckAsync())?.State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_process_without_its_folder_signs_only_if_the_store_knows_the_archives_lease(bool isRestored)
    {
        using ArchiveLease held = Lease(), next = Lease();
        (SigningHost first, ClusterPulse pulse) = await JoinAsync("first", takeLease: Take(held));
        Action restore = Back();
        Assert.IsType<LedgerOutcome.Signed>(await (await first.OpenAsync()).SignAsync(Payload(0)));
        await pulse.CheckAsync();
        await held.RenewAsync(TestContext.Current.CancellationToken);
        if (isRestored)
        {
            restore();
        }

        MoveTo(Slot + 2);
        (SigningHost second, pulse) = await JoinAsync("next", takeLease: Take(next));
        SigningLedger ledger = await second.OpenAsync();
        Assert.IsType<LedgerOutcome.Refused>(await ledger.SignAsync(Other(Payload(0))));
        Assert.Equal(!isRestored, await ledger.SignAsync(Payload(0, Slot + 4)) is LedgerOutcome.Signed);
        Assert.Equal(isRestored ? Restored : null, (await pulse.CheckAsync())?.State);
        MoveTo(Slot + 13);
        Assert.Null(await pulse.CheckAsync());
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, Slot + 13)));

        ArchiveLease Lease() => new(
            new FolderStore(Path.Combine(_folder, "archive")), "node", TimeSpan.Zero, _time, _ => MoveTo(Slot + 4));

        static Func<ILeaseMarks, CancellationToken, Task> Take(ArchiveLease lease) =>
            (marks, token) => lease.TakeAsync(marks, hasUsedArchive: false, token);
    }

    private static FlashblockPayload Other(FlashblockPayload payload) =>
        payload.WithTransactions([TestRollup.Body(0, "other")]);

    private FlashblockPayload Payload(uint index, ulong slot = Slot) =>
        _rollup.Flashblock(0, index, _rollup.Proposer, _rollup.Proposer, slot: slot).Payload;

    private void MoveTo(ulong slot) => _time.Now = _rollup.Settings.Timetable.Consensus.FrameStart(slot).AddSeconds(1);

    /// <summary>Backs the store up, and gives what restores it.</summary>
    private Action Back()
    {
        KeyValuePair<(string, GrainId), SharedGrainStorage.Record>[] copy = [.. _store.Records];
        return () =>
        {
            _store.Records.Clear();
            Array.ForEach(copy, row => _store.Records[row.Key] = row.Value);
        };
    }

    /// <summary>Leaves the record as a process of format 4 does that writes at some time; by default now.</summary>
    private async Task<ClusterGuard> WriteAsEarlierAsync(int format, DateTimeOffset? at = null)
    {
        SigningHost host = new(_store, "old", _time);
        _hosts.Add(host);
        await host.Guard!.WriteAsync(record => record with
        {
            Format = format,
            Processes = record.Processes.SetItem("old", new(4, at ?? _time.Now)),
        });
        return host.Guard;
    }

    private async Task<(SigningHost Host, ClusterPulse Pulse)> JoinAsync(
        string name, string? folder = null, Func<ILeaseMarks, CancellationToken, Task>? takeLease = null)
    {
        SigningHost host = new(_store, name, _time);
        _hosts.Add(host);
        ClusterPulse pulse = new(
            host.Guard!,
            new SiloOptions { DataFolder = Directory.CreateDirectory(Path.Combine(_folder, folder ?? name)).FullName },
            _rollup.Settings,
            () => _members.Select(static member => new ClusterMember(SiloAddress.Zero, member.Value, member.Key)),
            _time,
            NullLogger<ClusterPulse>.Instance) { TakeLease = takeLease, Migrate = _ => _migrate() };
        await pulse.JoinAsync();
        _members[name] = SiloStatus.Active;
        return (host, pulse);
    }

    private sealed class Clock : TimeProvider
    {
        internal DateTimeOffset Now { get; set; }

        internal TaskCompletionSource Waits { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override DateTimeOffset GetUtcNow() => Now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Waits.TrySetResult();
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
