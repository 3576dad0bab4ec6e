using Cloud.Consensus.Cluster;
using Cloud.Consensus.Signing;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Signing;
using Cloud.Silo.Logs;

namespace Cloud.Grains.Tests.Signing;

/// <summary>Flashblocks under a term: the ledger's record is written for the slot, and the log for each.</summary>
public sealed class TermTests : IDisposable
{
    private const ulong Slot = TestRollup.Slot;

    private readonly TestRollup _rollup = new();
    private readonly SigningHost _host;

    public TermTests() => _host = new SigningHost(_rollup);

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task The_record_is_written_for_the_slot_and_a_successor_finds_the_flashblocks()
    {
        SigningLedger first = await _host.OpenAsync();
        Assert.Null(await first.TakeTermAsync(Slot));
        string? version = (await _host.ReadAsync<LedgerState>(GrainStates.Ledger)).Etag;
        FlashblockPayload[] all = [Payload(0, 0), Payload(1, 0), Payload(1, 1), Payload(2, 0)];
        foreach (FlashblockPayload payload in all)
        {
            Assert.IsType<LedgerOutcome.Signed>(await first.SignAsync(payload));
        }

        SigningLedger next = await _host.OpenAsync();
        Assert.Equal(all[1..], await next.FindFlashblocksAsync(Slot));
        Assert.IsType<LedgerOutcome.Signed>(await next.SignAsync(all[^1]));
        Assert.IsType<LedgerOutcome.Refused>(await next.SignAsync(Other(all[0])));
        Assert.Equal(version, (await _host.ReadAsync<LedgerState>(GrainStates.Ledger)).Etag);
    }

    [Fact]
    public async Task Of_two_activations_that_hold_the_term_only_the_first_gets_a_position()
    {
        (SigningLedger one, SigningLedger two) = (await _host.OpenAsync(), await _host.OpenAsync());
        Assert.Null(await one.TakeTermAsync(Slot));
        Assert.Null(await two.TakeTermAsync(Slot));
        Assert.IsType<LedgerOutcome.Signed>(await one.SignAsync(Payload(0, 0)));
        Assert.IsType<LedgerOutcome.Refused>(await two.SignAsync(Other(Payload(0, 0))));
        Assert.IsType<LedgerOutcome.Signed>(await two.SignAsync(Payload(0, 1)));
        Assert.IsType<LedgerOutcome.Refused>(await one.SignAsync(Other(Payload(0, 1))));
    }

    [Fact]
    public async Task A_successor_fences_its_predecessor_which_can_take_the_slot_back()
    {
        (SigningLedger first, SigningLedger next) = (await _host.OpenAsync(), await _host.OpenAsync());
        Assert.IsType<LedgerOutcome.Signed>(await first.SignAsync(Payload(0, 0)));
        Assert.Equal([Payload(0, 0)], await next.FindFlashblocksAsync(Slot));
        Assert.True(Assert.IsType<LedgerOutcome.Refused>(await first.SignAsync(Other(Payload(0, 1)))).IsTakenOver);
        Assert.IsType<LedgerOutcome.Signed>(await next.SignAsync(Payload(0, 1)));

        Assert.Equal([Payload(0, 0), Payload(0, 1)], await first.FindFlashblocksAsync(Slot));
        Assert.IsType<LedgerOutcome.Signed>(await first.SignAsync(Payload(0, 2)));
        Assert.True(Assert.IsType<LedgerOutcome.Refused>(await next.SignAsync(Payload(0, 3))).IsTakenOver);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_slot_whose_empty_log_a_later_proposer_has_ended_gets_no_flashblock(bool hasTerm)
    {
        SigningLedger ledger = await _host.OpenAsync();
        Assert.Null(hasTerm ? await ledger.TakeTermAsync(Slot) : null);

        Assert.True(await EndIfEmptyAsync());

        Assert.IsType<LedgerOutcome.Refused>(await ledger.SignAsync(Payload(0, 0)));
        SigningLedger next = await _host.OpenAsync();
        Assert.Empty((await next.FindFlashblocksAsync(Slot))!);
        Assert.IsType<LedgerOutcome.Refused>(await next.SignAsync(Payload(0, 0)));
        Assert.True(await EndIfEmptyAsync());
    }

    [Fact]
    public async Task A_later_proposer_does_not_end_a_log_that_has_a_flashblock()
    {
        SigningLedger ledger = await _host.OpenAsync();
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, 0)));
        Assert.False(await EndIfEmptyAsync());
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, 1)));
    }

    [Fact]
    public async Task A_writer_appends_again_what_its_log_has_lost()
    {
        SigningLedger ledger = await _host.OpenAsync();
        FlashblockPayload[] all = [Payload(0, 0), Payload(0, 1), Payload(0, 2), Payload(0, 3)];
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(all[0]));
        (string, GrainId)[] before = [.. _host.Records.Keys];
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(all[1]));
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(all[2]));
        Array.ForEach([.. _host.Records.Keys.Except(before)], place => _host.Records.TryRemove(place, out _));

        // A store with versions refuses the next append, and the writer reads. This one has to be told to.
        Assert.Equal([all[0]], await ledger.FindFlashblocksAsync(Slot));
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(all[3]));
        Assert.Equal(all, await (await _host.OpenAsync()).FindFlashblocksAsync(Slot));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_activation_that_stood_still_signs_nothing_once_its_log_is_gone(bool isUsedAgain)
    {
        (SigningLedger stalled, SigningLedger next) = (await _host.OpenAsync(), await _host.OpenAsync());
        Assert.Null(await stalled.TakeTermAsync(Slot));
        Assert.IsType<LedgerOutcome.Signed>(await next.SignAsync(Payload(0, 0)));
        await (isUsedAgain ? next.SignAsync(Payload(0, 0, Slot + 6)) : next.EndTermAsync(Slot));
        Assert.IsType<LedgerOutcome.Refused>(await stalled.SignAsync(Other(Payload(0, 0))));
        Assert.IsType<LedgerOutcome.Refused>(await (await _host.OpenAsync()).SignAsync(Other(Payload(0, 0))));
    }

    [Fact]
    public async Task A_term_whose_log_is_lost_signs_nothing_more_and_the_next_slot_is_signed()
    {
        SigningLedger stale = await _host.OpenAsync();
        Assert.IsType<LedgerOutcome.Signed>(await (await _host.OpenAsync()).SignAsync(Payload(0, 0)));
        foreach ((string, GrainId) place in _host.Records.Keys.Where(static key => key.State == GrainLogStore.State))
        {
            _host.Records.TryRemove(place, out _);
        }

        foreach (SigningLedger ledger in (SigningLedger[])[stale, await _host.OpenAsync()])
        {
            Assert.IsType<LedgerOutcome.Refused>(await ledger.SignAsync(Other(Payload(0, 0))));
            Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, 0, Slot + 1)));
        }
    }

    [Fact]
    public async Task A_later_term_leaves_the_slot_before_open()
    {
        Assert.Null(await (await _host.OpenAsync()).TakeTermAsync(Slot + 1));
        Assert.IsType<LedgerOutcome.Signed>(await (await _host.OpenAsync()).SignAsync(Payload(0, 0)));
    }

    [Fact]
    public async Task An_export_and_an_earlier_release_see_a_watermark_above_the_term()
    {
        SigningLedger ledger = await _host.OpenAsync();
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, 0)));
        ValidatorHistory history = await ledger.ExportAsync(_rollup.Proposer);
        Assert.Equal(Slot + 1, history.Watermarks.Flashblocks);

        // The key's own export tells it nothing new.
        Assert.Null(await ledger.ImportAsync(history, _rollup.Settings.Timetable.Consensus.FrameStart(Slot)));
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, 1)));

        // An earlier release writes the record without the fields that it does not know.
        IPersistentState<LedgerState> stored = await _host.ReadAsync<LedgerState>(GrainStates.Ledger);
        Assert.Equal(Slot + 1, stored.State.ToWatermarks().Flashblocks);
        stored.State = new LedgerState { Watermarks = stored.State.Watermarks, Signed = stored.State.Signed };
        await stored.WriteStateAsync();
        Assert.IsType<LedgerOutcome.Refused>(await (await _host.OpenAsync()).SignAsync(Payload(0, 2)));
    }

    [Fact]
    public async Task An_import_of_what_the_key_signed_elsewhere_ends_its_term()
    {
        SigningLedger ledger = await _host.OpenAsync();
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, 0)));
        ValidatorHistory history = new(_rollup.Proposer, default, [Record(Payload(0, 1))]);
        Assert.Null(await ledger.ImportAsync(history, _rollup.Settings.Timetable.Consensus.FrameStart(Slot)));
        Assert.IsType<LedgerOutcome.Refused>(await ledger.SignAsync(Payload(0, 2)));
    }

    [Fact]
    public async Task A_flashblock_that_the_record_has_without_a_log_gets_no_rival_and_neither_do_earlier_ones()
    {
        IPersistentState<LedgerState> stored = await _host.ReadAsync<LedgerState>(GrainStates.Ledger);
        stored.State = new LedgerState { Signed = [LedgerEntry.Of(Record(Payload(0, 1)))] };
        await stored.WriteStateAsync();

        SigningLedger ledger = await _host.OpenAsync();
        Assert.IsType<LedgerOutcome.Refused>(await ledger.SignAsync(Other(Payload(0, 0))));
        Assert.IsType<LedgerOutcome.Refused>(await ledger.SignAsync(Other(Payload(0, 1))));
        Assert.IsType<LedgerOutcome.Signed>(await ledger.SignAsync(Payload(0, 0, Slot + 1)));
    }

    private Task<bool> EndIfEmptyAsync() => ((SharedLog)_host.OpenLog(_rollup.Proposer, Slot)).EndIfEmptyAsync();

    private static FlashblockPayload Other(FlashblockPayload payload) =>
        payload.WithTransactions([TestRollup.Body(0, "other")]);

    private FlashblockPayload Payload(uint chunk, uint index, ulong slot = Slot) =>
        _rollup.Flashblock(chunk, index, _rollup.Proposer, _rollup.Proposer, slot: slot).Payload;

    private SignedDuty Record(FlashblockPayload payload) =>
        new(payload.Statement.Duty, _rollup.Settings.Domains.Digest(payload.Statement));
}
