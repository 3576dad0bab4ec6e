using System.Text.Json.Nodes;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Processing;
using Cloud.L1.Client;
using Cloud.Protocol.Time;
using Cloud.Replica.Ingress;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Hosting;
using Cloud.Testing.L1;
using Cloud.Testing.Time;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Testing.Dev;

/// <summary>The node of a development chain from a start to its stop. It skips the time in which it waits.</summary>
/// <remarks>
/// A jump only saves time: a missed deadline delays a checkpoint, and breaks no promise. The clock stops only for a
/// block that must have a given time.
/// </remarks>
internal sealed class DevNode(DevHost started, DevNetL1 l1) : IAsyncDisposable
{
    /// <summary>Signs and pays for all cheats. Its number is beyond those of users' accounts.</summary>
    internal static readonly TestAccount Cheater = TestAccount.Of(int.MaxValue - 1);

    internal static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(8);

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    internal RollupHost Host => started.Host;

    internal LocalL1 L1 => l1.Chain;

    /// <summary>Whether the clock stops at a limit, and L1 makes no blocks by itself.</summary>
    internal bool IsStanding => Clock.Limit is not null;

    /// <summary>Whether a transaction waits for a block, or is in one that is not sealed.</summary>
    internal bool HasWork => Replica.Pool.Counts.Pending > 0 || Replica.View.Pending is not null;

    /// <summary>The time of a block that begins now: its frame's start, and a second for each before it.</summary>
    internal DateTimeOffset NextTime => Later(FrameAt(Now), TimeOf(Replica.View.Position.Block) + Step);

    private ChainClock Clock => (ChainClock)l1.Clock;

    private DateTimeOffset Now => Clock.GetUtcNow();

    private ReplicaNode Replica => Host.Replica;

    private RollupL1 Watched => Host.Services.GetRequiredService<RollupL1>();

    private ConsensusTimetable Times => Replica.Timetable.Consensus;

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable part in started.Parts)
        {
            await part.DisposeAsync();
        }
    }

    /// <summary>Stops the clock and L1's blocks.</summary>
    internal void Pause() => l1.Stop();

    internal Task ResumeAsync() => l1.RunAsync(Times.Timing.L1Slot);

    internal DateTimeOffset TimeOf(ulong block) =>
        DateTimeOffset.FromUnixTimeSeconds((long)Replica.View.FindHeader(block)!.Timestamp);

    /// <summary>The first time from this one on that the next block can have, with no other before it.</summary>
    internal DateTimeOffset RoundUp(DateTimeOffset time) =>
        NextTime is var next && time <= next ? next : FrameAt(time.AddTicks(-1)) + Times.Timing.Slot;

    /// <summary>Has L1 draw the running committee, which a ready folder of some age lacks.</summary>
    internal Task DrawAsync(CancellationToken token)
    {
        return HurryAsync("draw a committee", () => Watched.View?.State.Committees.ContainsKey(Epoch()) == true, token);

        ulong Epoch() => Host.Deployment.Genesis.Committee.EpochOf(Times.BuildingSlotAt(Now) ?? 0);
    }

    internal ulong NonceOf(Address account)
    {
        ulong mined = Replica.View.FindState(BlockTag.Pending)!.TryGetAccount(account, out var found) ? found.Nonce : 0;
        return Math.Max(mined, Replica.Pool.NextNonce(account));
    }

    /// <summary>Sends a cheat, and waits until it has run. One without data only gives the chain a block.</summary>
    internal async Task<Hash256> CheatAsync(byte[] data, CancellationToken token)
    {
        // A large gas limit waits for a late flashblock, so only a call gets one.
        ulong most = Math.Min(TransactionFields.MaxGasLimit, Host.Deployment.Genesis.GasLimit / 2);
        ulong needed = data is [(byte)Cheat.Kind.Call, ..] ? most : 30_000 + (40 * (ulong)data.Length);
        Transaction cheat = Cheater.Sign(new TransactionFields
        {
            ChainId = Host.ChainId,
            Nonce = NonceOf(Cheater.Address),
            MaxFeePerGas = ulong.MaxValue,
            GasLimit = Math.Min(needed, most),
            To = Cheat.Address,
            Data = data,
        });
        SubmitOutcome outcome = await Replica.SubmitAsync(cheat.Raw.Memory);
        if (outcome is not SubmitOutcome.Accepted)
        {
            throw new InvalidOperationException(
                $"The node refuses the cheat: {(outcome as SubmitOutcome.Refused)?.Reason.Message ?? $"{outcome}"}");
        }

        await (data is [] ? Task.CompletedTask : ReleaseAsync(token));
        await ReachAsync(cheat.Hash, DevStatus.Preconfirmed, token);
        return cheat.Hash;
    }

    internal TransactionReport ReportOf(Hash256 hash) => Replica.FindReport(in hash)
        ?? throw new ArgumentException($"The chain does not know the transaction {hash}.");

    internal Task ReachAsync(Hash256 hash, DevStatus status, CancellationToken token) => HurryAsync(
        $"make {hash} {status}",
        async () => status == DevStatus.Broken ? await IsBrokenAsync(hash, token) : Has(hash, status),
        token);

    /// <summary>Asks the Status API, as an app does. The replica has no history of a settled transaction.</summary>
    internal async Task<bool> IsBrokenAsync(Hash256 hash, CancellationToken token)
    {
        using HttpResponseMessage answer =
            await Http.GetAsync(new Uri(Host.Address, $"api/v1/transactions/{hash}"), token);
        return answer.IsSuccessStatusCode
            && JsonNode.Parse(await answer.Content.ReadAsStringAsync(token))?["broken"] is JsonArray { Count: > 0 };
    }

    internal bool Has(Hash256 hash, DevStatus status) => Has(ReportOf(hash), status);

    /// <summary>Seals the block under construction, if there is one.</summary>
    internal Task SealAsync(CancellationToken token)
    {
        ulong newest = Replica.View.Position.Block;
        if (Clock.Limit is { } limit && Replica.View.Latest.Number < newest)
        {
            Clock.Limit = Later(limit, MiddleFrom(Now + UntilNextSecond()));
        }

        return HurryAsync($"seal block {newest}", () => Replica.View.Latest.Number >= newest, token);
    }

    /// <summary>Seals one more block.</summary>
    internal async Task MineAsync(CancellationToken token)
    {
        await CheatAsync([], token);
        await SealAsync(token);
    }

    /// <summary>Stops the clock where the next block has a time, or at once if it is too late for that.</summary>
    /// <remarks>A block's time follows from its place in its slot, so this fills the places before it.</remarks>
    internal async Task StandAtAsync(DateTimeOffset time, CancellationToken token)
    {
        DateTimeOffset frame = FrameAt(time);
        Clock.Limit = MiddleFrom(Later(frame, Now));
        await L1.RunAsync(TimeSpan.Zero, token);
        await SealAsync(token);

        // After a long jump L1 would refuse the checkpoints that it lacks.
        ulong newest = Replica.View.Position.Block;
        await HurryAsync(
            $"post block {newest}", () => Replica.View.Tips.Checkpointed.Number >= newest || Now >= frame, token);
        DateTimeOffset now = Now;
        await MoveAsync(Later(frame, now) - now, token);
        await DrawAsync(token);
        while (NextTime < time)
        {
            await MineAsync(token);
        }

        // From here on, only the next block makes the node execute.
        await HurryAsync("check its blocks", () => !Replica.IsExecuting || HasWork, token);
    }

    /// <summary>Lets a standing clock run on, once a waiting transaction has its block and so its time.</summary>
    internal async Task ReleaseAsync(CancellationToken token)
    {
        if (!IsStanding)
        {
            return;
        }

        try
        {
            await HurryAsync("begin a block", () => Replica.Pool.Counts.Pending == 0 || Replica.IsExecuting, token);
        }
        finally
        {
            Clock.Limit = null;
            await ResumeAsync();
        }
    }

    /// <summary>Replaces L1's newest blocks, and waits until the node has seen that.</summary>
    /// <param name="depthAt">How many, given the number of the newest.</param>
    /// <param name="token">Ends the wait.</param>
    internal async Task ReorganiseAsync(Func<ulong, long> depthAt, CancellationToken token)
    {
        const int final = 2 * LocalL1.PlainEpochBlocks;
        ulong head;
        await ReleaseAsync(token);
        await L1.RunAsync(TimeSpan.Zero, token);
        try
        {
            head = await ReadL1HeadAsync(token);
            long depth = depthAt(head);
            await (depth is > 0 and < final
                ? L1.ReorganiseAsync((int)depth, token)
                : throw new ArgumentException($"L1 can lose 1 to {final - 1} blocks, not {depth}: others are final."));
        }
        finally
        {
            await L1.RunAsync(Times.Timing.L1Slot, CancellationToken.None);
        }

        await HurryAsync("follow L1", () => Replica.View.L1Head?.Number > head, token);
    }

    /// <summary>Takes a transaction's checkpoint or proof off L1.</summary>
    internal async Task ReorganiseBelowAsync(Hash256 hash, DevStatus lost, CancellationToken token)
    {
        ulong slot = Times.BuildingSlotAt(TimeOf(Replica.View.FindTransaction(in hash)!.Block.Number)) ?? 0;
        CheckpointTrace? trace = await Watched.ReadSlotAsync(slot, token) is var (number, _)
            ? Watched.Watcher.FindCheckpoint(number)
            : null;
        ulong block = (lost == DevStatus.Proven ? trace?.ProvenIn : trace?.Posted.Block)?.Number
            ?? throw new InvalidOperationException($"On L1 the transaction {hash} is not {lost}.");
        await ReorganiseAsync(head => (long)(head - block) + 1, token);
    }

    private static DateTimeOffset Later(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    /// <summary>In the middle of a second a proposer no longer waits for others, and still begins a block.</summary>
    private static DateTimeOffset MiddleFrom(DateTimeOffset time) =>
        DateTimeOffset.FromUnixTimeSeconds((time + (Step / 2)).AddTicks(-1).ToUnixTimeSeconds()) + (Step / 2);

    private DateTimeOffset FrameAt(DateTimeOffset time) => Times.FrameStart(Times.BuildingSlotAt(time) ?? 0);

    private TimeSpan UntilNextSecond() => Step - TimeSpan.FromTicks(Now.UtcTicks % Step.Ticks);

    private bool Has(TransactionReport report, DevStatus status) => (status, report.Status) switch
    {
        (_, TransactionStatus.Dropped dropped) =>
            throw new InvalidOperationException($"The transaction {report.Hash} was dropped: {dropped.Reason}"),
        (_, TransactionStatus.Preconfirmed) => status == DevStatus.Preconfirmed,
        (_, TransactionStatus.Proposed) => status <= DevStatus.Proposed,

        // A quorum can attest a transaction before its block is sealed.
        (DevStatus.Proposed, TransactionStatus.Attested one) => one.Place.Block.Number <= Replica.View.Latest.Number,
        (DevStatus.Committed, TransactionStatus.Attested one) =>
            one.Place.Block.Number <= Replica.View.Committed?.Number,
        (_, TransactionStatus.Attested) => status <= DevStatus.Attested,
        (_, TransactionStatus.Locked) => status <= DevStatus.Locked,
        (_, TransactionStatus.Checkpointed) => status <= DevStatus.Checkpointed,
        (_, TransactionStatus.Proven) => status <= DevStatus.Proven,
        (_, var other) => other is TransactionStatus.Finalized,
    };

    private async Task<ulong> ReadL1HeadAsync(CancellationToken token) => (await L1.Client.GetHeadAsync(token)).Number;

    private Task HurryAsync(string goal, Func<bool> isDone, CancellationToken token) =>
        HurryAsync(goal, () => Task.FromResult(isDone()), token);

    private async Task HurryAsync(string goal, Func<Task<bool>> isDone, CancellationToken token)
    {
        TimeProvider real = TimeProvider.System;
        long begun = real.GetTimestamp();
        (long moved, ulong sealing, ulong mined, TimeSpan wake) = (begun, 0, 0, TimeSpan.Zero);
        while (!await isDone())
        {
            TimeSpan spent = real.GetElapsedTime(begun);
            if (spent > Patience)
            {
                throw new TimeoutException(string.Join(' ', [
                    $"The chain did not {goal} in {Patience.TotalMinutes} minutes.",
                    .. Host.Alarms.Active.Select(static alarm => $"{alarm.Kind.Name}: {alarm.Cause}")]));
            }

            // Steps get slower, so that work which nobody here sees, such as a proof, catches up on any machine.
            if (real.GetElapsedTime(moved) > Poll + (spent / 128) && !IsBusy(sealing, mined))
            {
                sealing = Replica.View.Position.Block;
                await MoveAsync(UntilNextSecond(), token);
                (mined, moved, wake) = (await ReadL1HeadAsync(token), real.GetTimestamp(), TimeSpan.Zero);
            }

            // Ever less often after a step, since the polls would take the CPU from the work that is awaited.
            if (real.GetElapsedTime(moved) is var still && still >= wake)
            {
                wake = (2 * still) + Poll;
                l1.Timers!.WakePolls();
            }

            await Task.Delay(Poll, real, token);
        }
    }

    /// <summary>At the clock's limit L1 still gets a block and timers end, since the node may wait for them.</summary>
    private async Task MoveAsync(TimeSpan by, CancellationToken token)
    {
        await l1.AdvanceAsync(by, token);
        await L1.MineAsync(token);

        // Longer timers bound real work, and must not end because a month has passed.
        l1.Timers!.Jump(by < Times.Timing.Slot ? by : Times.Timing.Slot);
    }

    /// <summary>Whether the node works on something whose deadline a jump would bring nearer.</summary>
    /// <remarks>Neither sign is enough: what is due may wait for a deadline, and other tests use threads too.</remarks>
    private bool IsBusy(ulong sealing, ulong mined)
    {
        ReplicaView view = Replica.View;
        ulong building = Times.BuildingSlotAt(Now) ?? 0;
        ulong ended = view.Recent.LastOrDefault(block => block.Slot < building)?.Number ?? 0;
        bool isDue = Replica.Pool.Counts.Pending > 0 || view.L1Head?.Number < mined
            || view.Committed?.Number < sealing || view.Tips.Checkpointed.Number < ended;

        // The next slot does not wait for a chunk that has shown nothing, and would build a rival of it.
        bool isUnseen = Replica.IsExecuting && view.Pending is null;
        return isUnseen || view.Latest.Number < sealing
            || (isDue && Directory.EnumerateDirectories("/proc/self/task").Where(IsWorking).Skip(1).Any());
    }

    /// <summary>Whether a thread runs, or waits for a processor or the disk. The one that asks does.</summary>
    private static bool IsWorking(string thread)
    {
        try
        {
            string stat = File.ReadAllText(Path.Combine(thread, "stat"));
            return stat[stat.LastIndexOf(')') + 2] is 'R' or 'D';
        }
        catch (IOException)
        {
            // It has ended.
            return false;
        }
    }
}
