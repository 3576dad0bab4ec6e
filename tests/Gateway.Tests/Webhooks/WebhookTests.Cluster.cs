using System.Text;
using System.Text.Json;
using Cloud.Gateway.Status;
using Cloud.Gateway.Tests.Support;
using Cloud.Harness;
using Cloud.Tenants;

namespace Cloud.Gateway.Tests.Webhooks;

/// <summary>Web-hooks over stops and several gateways, and their standard signatures.</summary>
public sealed partial class WebhookTests
{
    [Theory]
    [InlineData(Secret)]
    [InlineData("whsec_0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef")]
    [Trait("Category", "Slow")]
    public async Task The_library_of_Standard_Webhooks_accepts_a_request_and_refuses_a_changed_one(string secret)
    {
        string folder = Path.Combine(Checkout.Root, "tests/webhooks");
        Assert.SkipUnless(Directory.Exists(Path.Combine(folder, "node_modules")), "run npm ci in tests/webhooks");
        await using Receiver receiver = await Receiver.StartAsync(_ => 200);
        EventLog log = NewLog();
        await using Hook hook = Hook.Start(log, receiver.Address, secret: secret);
        log.Add(EventNames.Tip, new { text = "größer" });
        await UntilAsync(() => !receiver.Messages.IsEmpty);

        Message message = receiver.Messages.First();
        object request = new { body = Encoding.UTF8.GetString(message.Raw), headers = message.Headers };
        Dictionary<string, string?> variables =
            new() { ["SECRET"] = secret, ["REQUEST"] = JsonSerializer.Serialize(request) };
        string verdicts = await Command.OutputAsync(folder, variables, "node", "verify.mjs");
        Assert.Equal("tip WebhookVerificationError\n", verdicts);
    }

    [Fact]
    public async Task When_the_delivering_gateway_dies_the_other_fills_the_gap_and_ids_stay()
    {
        ManualTime leases = new();
        MemoryTenantStore store = new(leases);
        FaultyStore dying = new(store);
        await using Receiver receiver = await Receiver.StartAsync(_ => 200);
        (EventLog one, EventLog two) = (NewLog(), NewLog());
        await using Hook first = Hook.Start(one, receiver.Address, store: dying);
        await UntilAsync(() => first.Queue.Lease.Term == 1);
        await using Hook second = Hook.Start(two, receiver.Address, store: store);

        // The second gateway is ahead by two events, which the first never sends.
        Add(one, 1, 3);
        Add(two, 1, 5);
        await UntilAsync(() => receiver.Messages.Count == 3);
        dying.IsCut = true;
        Add(two, 6, 7);
        leases.Advance(WebhookLease.Duration);
        await UntilAsync(() => second.State.Pending == 0 && second.Queue.Last >= 7);

        (string Id, int Slot)[] got =
            [.. receiver.Messages.Select(message => (message.Id, SlotOf(message))).Distinct()];
        Assert.Equal(Enumerable.Range(1, 7), got.Select(message => message.Slot));
        Assert.Equal(Enumerable.Range(1, 7), got.Select(message => int.Parse(message.Id.Split('-')[1])));
    }

    [Fact]
    public async Task After_a_crash_that_no_other_gateway_has_seen_a_hook_gets_reset()
    {
        ManualTime leases = new();
        MemoryTenantStore store = new(leases);
        FaultyStore dying = new(store);
        await using Receiver receiver = await Receiver.StartAsync(_ => 200);
        EventLog log = NewLog();
        await using Hook first = Hook.Start(log, receiver.Address, store: dying);
        Add(log, 1, 1);
        await UntilAsync(() => first.State.Delivered == 1);
        dying.IsCut = true;
        Add(log, 2, 2);
        leases.Advance(WebhookLease.Duration);

        await using Hook restarted = Hook.Start(NewLog(), receiver.Address, store: store);

        await UntilAsync(() => receiver.Messages.Any(static one => one.Raw.IndexOf("too-old"u8) >= 0));
        Assert.Equal(2, restarted.Queue.Last);
    }

    [Fact]
    public async Task Undelivered_events_survive_a_stop_and_a_move_under_their_ids()
    {
        bool isUp = false;
        await using Receiver receiver = await Receiver.StartAsync(_ => Volatile.Read(ref isUp) ? 200 : 410);
        MemoryTenantStore store = new(TimeProvider.System);
        EventLog log = NewLog();
        await using (Hook before = Hook.Start(log, receiver.Address, store: store))
        {
            Add(log, 1, 1);
            await UntilAsync(() => before.State.Disabled is not null);
            log.Close("shutdown");
            Add(log, 2, 30, padding: 10_000);
        }

        TenantArchive archive = await TenantArchive.ReadAsync(store, withBacklog: true, Token);
        Assert.Equal(4, archive.Pages.Length);
        MemoryTenantStore moved = new(TimeProvider.System);
        await TenantArchive.Parse(JsonSerializer.Serialize(archive, TenantArchive.Json)).RestoreAsync(moved, Token);
        Volatile.Write(ref isUp, true);
        await using Hook after = Hook.Start(NewLog(), receiver.Address, store: moved);
        await after.EnableAsync();
        await UntilAsync(() => after.State.Delivered == 30);

        string prefix = receiver.Messages.First().Id.Split('-')[0];
        int[] posted = [1, .. Enumerable.Range(1, 30)];
        Assert.Equal(posted, receiver.Messages.Select(SlotOf));
        Assert.Equal(posted.Select(n => $"{prefix}-{n}"), receiver.Messages.Select(one => one.Id));
        Assert.Equal((0, 0), (after.Queue.Open.Length, after.Queue.Pages.Length));
        Assert.Equal(WebhookProgress.MaxDeliveries, after.Queue.Hooks.Values.Single().Deliveries.Length);
    }

    [Fact]
    public async Task A_hook_that_is_further_behind_than_the_bound_gets_reset_and_then_what_is_kept()
    {
        bool isUp = false;
        await using Receiver receiver = await Receiver.StartAsync(_ => Volatile.Read(ref isUp) ? 200 : 410);
        EventLog log = NewLog();
        await using Hook hook = Hook.Start(log, receiver.Address);
        Add(log, 1, 1);
        await UntilAsync(() => hook.State.Disabled is not null);
        Add(log, 2, 11 + EventPage.MaxPages, padding: EventPage.FullSize);
        await UntilAsync(() => hook.Queue.NextPage == 10 + EventPage.MaxPages);
        Assert.Equal((0, EventPage.MaxPages), (hook.Queue.Open.Length, hook.Queue.Pages.Length));
        Volatile.Write(ref isUp, true);
        await hook.EnableAsync();
        await UntilAsync(() => hook.State.Pending == 0);

        Assert.Equal(EventNames.Reset, receiver.Messages.ElementAt(1).Body.GetProperty("event").GetString());
        Assert.Equal(Enumerable.Range(12, EventPage.MaxPages), receiver.Messages.Skip(2).Select(SlotOf));
    }

    private static int SlotOf(Message message) => message.Body.GetProperty("data").GetProperty("slot").GetInt32();

    /// <summary>Events as two gateways have them: the same but for their times.</summary>
    private static void Add(EventLog log, int first, int last, int padding = 0)
    {
        for (int slot = first; slot <= last; slot++)
        {
            log.Add(EventNames.Chunk, new { slot, openedAt = Guid.NewGuid(), padding = new string('x', padding) });
        }
    }
}
