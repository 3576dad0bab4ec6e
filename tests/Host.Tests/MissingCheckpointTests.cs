using Cloud.Deployment.Folders;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Hosting;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests;

/// <summary>A node on a local L1 whose publisher has no ETH, so that its checkpoints miss their windows.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class MissingCheckpointTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("missing-").FullName;
    private readonly CancellationTokenSource _limit =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

    private RollupKeys Keys => RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), 0);

    public void Dispose()
    {
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_lock_lands_after_a_long_stop_and_a_call_for_an_unknown_one_costs_its_window_and_no_stake()
    {
        _limit.CancelAfter(TimeSpan.FromMinutes(8));
        CheckpointHeader missed;
        await using (RollupHost host = await StartAsync())
        {
            await SetBalanceAsync(host, Keys.Publisher.Address, "0x0");
            ulong unsent = host.Replica.Timetable.Consensus.BuildingSlotAt(host.Clock.GetUtcNow()) ?? 0;
            LockCertificate locked = await FindAsync(
                () => host.Replica.View.Locks.FirstOrDefault(held => held.Checkpoint.Slot >= unsent));
            Assert.NotNull(locked.Data);
            missed = locked.Checkpoint;
        }

        // The node is down for longer than the checkpoint's window.
        string clock = Path.Combine(_folder, "clock");
        long stopped = BitConverter.ToInt64(await File.ReadAllBytesAsync(clock, _limit.Token));
        await File.WriteAllBytesAsync(
            clock, BitConverter.GetBytes(stopped + (5 * TimeSpan.TicksPerMinute)), _limit.Token);
        await using RollupHost restarted = await StartAsync();
        RollupL1 l1 = restarted.Services.GetRequiredService<RollupL1>();
        await SetBalanceAsync(restarted, Keys.Publisher.Address, "0x8ac7230489e80000");
        await FindAsync(() => l1.View?.State.Find(missed.Hash));

        // The publisher could post the next checkpoint before the call.
        await SetBalanceAsync(restarted, Keys.Publisher.Address, "0x0");
        while (!await CallForUnknownAsync(restarted, l1.View!.State))
        {
            await PollAsync();
        }

        AlarmRegistry alarms = restarted.Services.GetRequiredService<AlarmRegistry>();
        Alarm alarm = await FindAsync(
            () => alarms.Active.FirstOrDefault(static active => active.Kind.Name == "called-checkpoint-missing"));
        CalledCheckpoint call = l1.View!.State.Reservation!;
        Assert.Contains($"slot {call.Slot},", alarm.Cause, StringComparison.Ordinal);

        await SetBalanceAsync(restarted, Keys.Publisher.Address, "0x8ac7230489e80000");
        await FindAsync(() => l1.View.State is { Reservation: null } freed ? freed : null);
        DateTimeOffset postedAt = DateTimeOffset.FromUnixTimeSeconds((long)l1.View.State.Pending.Timestamp);
        Assert.True(restarted.Replica.Timetable.Consensus.SlotAt(postedAt) > call.LastSlot);
        Assert.Empty(l1.View.State.Calls[^1].Paid);
        await FindAsync(() => l1.View.State.Pending is { } tip && tip.Record.Slot > call.LastSlot + 1 ? tip : null);
    }

    /// <summary>Locks a checkpoint with the validators' keys, as they might have done before a restore.</summary>
    private async Task<bool> CallForUnknownAsync(RollupHost host, RollupState state)
    {
        CheckpointRecord tip = state.Pending.Record;
        ulong slot = tip.Slot + 1;
        Committee committee = state.Committees[host.Deployment.Genesis.Committee.EpochOf(slot)];
        CheckpointHeader header = new(
            slot, tip.PayloadHash, 1, 1, default, default, default, state.Inbox.InHash, default, 0, default, 0);
        SigningContext context = host.Deployment.Genesis.Context;
        LockedBlobs blobs = new([header.Hash]);
        SignerSet signers = SignerSet.Of(Keys.Validators.Select(key => KeyValuePair.Create(
            Secp256k1.TryGetAddress(key, out Address member) ? committee.IndexOf(member) : -1,
            Secp256k1.Sign(key, blobs.MessageOf(context, slot, header.Hash).Digest))));
        LockCertificate locked = new(context, header, signers) { Data = new DataCertificate(blobs, signers) };
        (TimeSpan timeout, TimeSpan poll) = (TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(100));
        L1Sender sender = new(host.L1Client, LocalL1.Rich, AnvilProcess.ChainId, timeout, poll, TimeProvider.System);
        Bytes call = SlashingCalls.CallForCheckpoint(tip.BlobsHash, state.Inbox.Count, locked, committee);
        return await new ContractCaller(sender, host.L1Client, context.Rollup).SendAsync(call, null, _limit.Token)
            is ContractCallOutcome.Mined;
    }

    private async Task SetBalanceAsync(RollupHost host, Address account, string wei)
    {
        using HttpClient http = new();
        string[] balance = [account.ToString(), wei];
        object request = new { jsonrpc = "2.0", id = 1, method = "anvil_setBalance", @params = balance };
        using HttpResponseMessage response = await http.PostAsJsonAsync(host.L1Address, request, _limit.Token);
        response.EnsureSuccessStatusCode();
    }

    private async Task<T> FindAsync<T>(Func<T?> find)
        where T : class
    {
        T? found;
        while ((found = find()) is null)
        {
            await PollAsync();
        }

        return found;
    }

    private Task PollAsync() => Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, _limit.Token);

    private Task<RollupHost> StartAsync() => RollupHost.StartAsync(
        new RollupHostOptions
        {
            DataFolder = _folder,
            Plan = Realistic.ShortPlan with
            {
                CommitteeSize = 4,
                InclusionWindow = 15,
                CallWindow = 4,
            },
            Payer = LocalL1.Rich,
            OwnL1 = Realistic.OwnL1(),
            Listen = "http://127.0.0.1:0",
        },
        _limit.Token);
}
