using Cloud.Consensus.Signing;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Silo;
using Cloud.Silo.Clustering;
using Cloud.Silo.Logs;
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
    private ulong? _checkpointed;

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
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_successor_takes_the_slot_over_again_if_its_predecessor_has_signed_once_more(bool logsBegin)
    {
        (SigningHost old, _) = await JoinAsync("old", ClusterFormats.Records);
        (SigningHost next, ClusterPulse pulse) = await JoinAsync("next");
        Assert.Null(await pulse.CheckAsync());
        (SigningLedger leaving, SigningLedger successor) = (await old.OpenAsync(), await next.OpenAsync());
        Assert.IsType<LedgerOutcome.Signed>(await leaving.SignAsync(Payload(0)));
        Assert.Equal([Payload(0)], await successor.FindFlashblocksAsync(Slot));
        Assert.IsType<LedgerOutcome.Signed>(await leaving.SignAsync(Payload(1)));
        if (logsBegin)
        {
            _members["old"] = SiloStatus.Dead;
            Assert.Null(await pulse.CheckAsync());
        }

        Assert.Equal(logsBegin, next.KeepsLogs);
        Assert.True(Assert.IsType<LedgerOutcome.Refused>(await successor.SignAsync(Other(Payload(1)))).IsTakenOver);
        Assert.Equal([Payload(0), Payload(1)], await successor.FindFlashblocksAsync(Slot));
        Assert.IsType<LedgerOutcome.Signed>(await successor.SignAsync(Payload(1)));
        Assert.IsType<LedgerOutcome.Signed>(await successor.SignAsync(Payload(2)));
    }

    [Fact]
    public async Task A_proposer_that_does_not_read_what_was_signed_is_not_told_to_read_it_again()
    {
        (SigningHost old, _) = await JoinAsync("old", ClusterFormats.Records);
        Assert.IsType<LedgerOutcome.Signed>(await (await old.OpenAsync()).SignAsync(Payload(0)));
        LedgerOutcome outcome = await (await old.OpenAsync()).SignAsync(Other(Payload(0)));
        Assert.False(Assert.IsType<LedgerOutcome.Refused>(outcome).IsTakenOver);
    }

    [Fact]
    public async Task Logs_begin_in_the_middle_of_a_slot_when_the_last_earlier_process_has_left()
    {
        (SigningHost old, _) = await JoinAsync("old", ClusterFormats.Records);
        (SigningHost next, ClusterPulse pulse) = await JoinAsync("next");
        FlashblockPayload[] all = [.. Enumerable.Range(0, 41).Select(index => Payload((uint)index))];
        Assert.Null(await pulse.CheckAsync());

        // Each version continues what the other has signed, and neither writes a log or a term.
        SigningLedger[] ledgers = [await old.OpenAsync(), await next.OpenAsync()];
        for (int index = 0; index < 40; index++)
        {
            SigningLedger ledger = ledgers[index / 10 % 2];
            Assert.Null(await ledger.TakeTermAsync(Slot));
            Assert.Equal(all[..index], await ledger.FindFlashblocksAsync(Slot));
            Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(all[index]));
        }

        LedgerState stored = (await _store.ReadAsync<LedgerState>(GrainStates.Ledger)).State;
        Assert.Equal((0, 8, false), (stored.Terms!.Length, stored.Flashblocks.Count, HasLog()));

        _members["old"] = SiloStatus.Dead;
        Assert.Null(await pulse.CheckAsync());
        Assert.IsType<LedgerOutcome.Signed>(await ledgers[1].SignAsync(all[40]));
        Assert.Equal((ClusterFormats.Logs, true), (next.Guard!.Format, HasLog()));
        SigningLedger successor = await next.OpenAsync();
        Assert.Equal(all, await successor.FindFlashblocksAsync(Slot));
        Assert.IsType<LedgerOutcome.Refused>(await successor.SignAsync(Other(all[5])));
        Assert.IsType<LedgerOutcome.Refused>(await successor.SignAsync(Other(all[40])));

        // The earlier process has only stood still.
        Assert.IsType<LedgerOutcome.Failed>(await ledgers[0].SignAsync(Other(all[40])));
    }

    [Fact]
    public async Task A_process_that_has_not_heard_of_the_new_format_continues_the_log_of_another()
    {
        (SigningHost one, ClusterPulse pulse) = await JoinAsync("one");
        SigningLedger late = await (await JoinAsync("two")).Host.OpenAsync();
        Assert.Null(await pulse.CheckAsync());
        Assert.IsType<LedgerOutcome.Signed>(await (await one.OpenAsync()).SignAsync(Payload(0)));
        Assert.IsType<LedgerOutcome.Signed>(await late.SignAsync(Payload(1)));
        Assert.IsType<LedgerOutcome.Refused>(await late.SignAsync(Other(Payload(0))));
    }

    [Fact]
    public async Task A_process_holds_the_format_while_it_joins_and_not_for_ever()
    {
        (SigningHost next, ClusterPulse pulse) = await JoinAsync("next");
        await JoinAsync("old", ClusterFormats.Records);
        _members.Remove("old");
        await pulse.CheckAsync();
        Assert.False(next.KeepsLogs);
        _time.Now += ClusterRecord.JoinTime * 2;
        await pulse.CheckAsync();
        Assert.True(next.KeepsLogs);
        await Assert.ThrowsAsync<ClusterFormatException>(() => JoinAsync("again", ClusterFormats.Records));
    }

    [Fact]
    public async Task A_member_that_knows_no_formats_holds_the_format_and_is_named()
    {
        (SigningHost next, ClusterPulse pulse) = await JoinAsync("next");
        _members["ancient"] = SiloStatus.Active;
        Assert.StartsWith("ancient ", (await pulse.CheckAsync())!.Reason, StringComparison.Ordinal);
        Assert.False(next.KeepsLogs);
    }

    [Theory]
    [InlineData(ClusterFormats.Newest + 1, "knows formats up to")]
    [InlineData(ClusterFormats.Newest + 2, "knows formats up to")]
    [InlineData(ClusterFormats.Oldest - 1, "knows formats from")]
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
    public async Task A_process_without_its_folder_signs_only_if_another_one_runs(bool isAlone)
    {
        (SigningHost first, ClusterPulse pulse) = await JoinAsync("first");
        await pulse.CheckAsync();
        Action restore = Back();
        Assert.IsType<LedgerOutcome.Signed>(await (await first.OpenAsync()).SignAsync(Payload(0)));
        if (isAlone)
        {
            restore();
        }

        // The first process has written a moment ago in both cases.
        Task<(SigningHost, ClusterPulse)> joining = JoinAsync("next");
        await _time.Waits.Task;
        await (isAlone ? Task.CompletedTask : pulse.CheckAsync());
        MoveTo(Slot + 1);
        (SigningHost next, pulse) = await joining;
        SigningLedger ledger = await next.OpenAsync();
        Assert.IsType<LedgerOutcome.Refused>(await ledger.SignAsync(Other(Payload(0))));
        Assert.Equal(!isAlone, await ledger.SignAsync(Payload(0, Slot + 1)) is LedgerOutcome.Signed);
        Assert.Equal(isAlone ? "may have been restored to an earlier time" : null, (await pulse.CheckAsync())?.State);
        MoveTo(Slot + 9);
        Assert.Null(await pulse.CheckAsync());
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, Slot + 9)));
    }

    [Theory]
    [InlineData(Slot + 1, null)]
    [InlineData(Slot + 2, Restored)]
    [InlineData(Slot + 9, null)]
    public async Task An_old_folder_learns_of_a_restore_from_a_checkpoint_while_the_store_was_silent(
        ulong checkpointed, string? state)
    {
        await (await JoinAsync("first")).Pulse.CheckAsync();
        MoveTo(Slot + 9);
        (_, ClusterPulse pulse) = await JoinAsync("again", folder: "first");
        _checkpointed = checkpointed;
        Assert.Equal(state, (await pulse.CheckAsync())?.State);
    }

    private static FlashblockPayload Other(FlashblockPayload payload) =>
        payload.WithTransactions([TestRollup.Body(0, "other")]);

    private FlashblockPayload Payload(uint index, ulong slot = Slot) =>
        _rollup.Flashblock(0, index, _rollup.Proposer, _rollup.Proposer, slot: slot).Payload;

    private bool HasLog() => _store.Records.Keys.Any(static key => key.State == GrainLogStore.State);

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

    private async Task<(SigningHost Host, ClusterPulse Pulse)> JoinAsync(
        string name, int format = ClusterFormats.Newest, string? folder = null)
    {
        SigningHost host = new(_store, name, format, _time);
        _hosts.Add(host);
        ClusterPulse pulse = new(
            host.Guard!,
            new SiloOptions { DataFolder = Directory.CreateDirectory(Path.Combine(_folder, folder ?? name)).FullName },
            _rollup.Settings,
            () => _members.Select(static member => new ClusterMember(SiloAddress.Zero, member.Value, member.Key)),
            () => _checkpointed,
            static _ => Task.FromResult(true),
            _time,
            NullLogger<ClusterPulse>.Instance);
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
