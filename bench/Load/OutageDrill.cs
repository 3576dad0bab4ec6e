using System.CommandLine;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Replica.Head;
using Cloud.Silo;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Traffic;
using static System.FormattableString;
using static Cloud.Load.DrillOptions;

namespace Cloud.Load;

/// <summary>L1 fails under load. Users must notice nothing below the bound, and get a reason at it.</summary>
internal sealed class OutageDrill(DrillChain chain, OutageFault fault, CancellationToken token)
{
    private const string Rejection = "the chain waits for L1";
    private const int Users = 40;
    private const int ShortBound = 5;
    private const ulong Gwei = 1_000_000_000;

    private static readonly TimeSpan Slot = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(1);
    private static readonly UInt256 UsualBlobFee = 1;

    private readonly OutageWatch _watch = new();

    private PreconfCloud Node => chain.Cloud;

    private RunAheadGuard Backlog => Node.Replica.RunAhead!;

    internal static Command Create()
    {
        Option<string> fault = new("--fault")
        {
            Description = "The endpoint answers 503, or blobs cost more than the publisher may pay",
            DefaultValueFactory = _ => "unreachable",
        };
        fault.AcceptOnlyFromAmong("unreachable", "blob-fee");
        Option<int?> seconds = Number("--seconds", "Duration of the outage (default: 180)", 18, 3_600);
        Option<int?> tps = Number("--tps", "Load in tx/s (default: 100)", 1, 10_000);
        Option<bool> toBound = new("--to-bound")
        {
            Description = $"Deploy with a bound of {ShortBound} slots, and keep the outage until the chain stops",
        };
        Command command = new("outage", "L1 fails under load: no gap above 1 s, no broken promise, nothing lost")
        {
            fault, seconds, tps, toBound,
        };
        command.SetAction((arguments, cancellation) =>
        {
            OutageFault chosen = arguments.GetValue(fault) == "blob-fee" ? OutageFault.BlobFee : default;
            TimeSpan duration = TimeSpan.FromSeconds(arguments.GetValue(seconds) ?? 180);
            return DrillChain.RunAsync(
                (duration * 2) + TimeSpan.FromMinutes(3),
                token => RunAsync(
                    chosen, arguments.GetValue(toBound) ? null : duration, arguments.GetValue(tps) ?? 100, token),
                cancellation);
        });
        return command;
    }

    /// <summary>Runs the drill. Without a duration the outage lasts until the bound.</summary>
    private static async Task RunAsync(OutageFault fault, TimeSpan? duration, int tps, CancellationToken token)
    {
        PreconfCloudOptions options = new()
        {
            Plan = new RollupPlan
            {
                Slot = Slot,
                Chunk = TimeSpan.FromSeconds(2),
                L1Slot = TimeSpan.FromSeconds(1),
                MaxBacklog = (duration + (Slot * 10)) ?? (Slot * ShortBound),
                ProofWindow = PreconfCloudOptions.LocalProofWindow,
            },
            Accounts = Users,
            WithL1Faults = true,
            L1BlobBaseFee = fault == OutageFault.BlobFee ? UsualBlobFee : default(UInt256?),
        };
        await using DrillChain chain = new(await PreconfCloud.StartAsync(options, token), token);
        chain.Cloud.L1!.StopSaving();
        await new OutageDrill(chain, fault, token).RunAsync(duration, tps);
    }

    /// <summary>The base fee rises with L1's prices and with the backlog.</summary>
    private static TransactionFields Next(LoadAccount from, long number) =>
        Transfers.Next(from, number) with { MaxFeePerGas = 10_000 * Gwei };

    private async Task RunAsync(TimeSpan? duration, int tps)
    {
        using CancellationTokenSource load = CancellationTokenSource.CreateLinkedTokenSource(token);
        using CancellationTokenSource watch = CancellationTokenSource.CreateLinkedTokenSource(token);
        LoadSender sender = Transfers.Of(Node.Accounts, new RpcTarget(chain.Rpc, waits: false), Node.ChainId, _watch);
        Task watching = _watch.RunAsync(Node.Replica, watch.Token);
        Task sending = sender.RunAsync(tps, null, Next, load.Token);
        try
        {
            await chain.UntilAsync("L1 has two checkpoints", () => Node.Replica.View.Checkpoints >= 2);
            await (duration is { } time ? RunAheadAsync(time, sender) : RunToBoundAsync(sender));
            await load.CancelAsync();
            await sending;
            await chain.UntilAsync(
                Invariant($"all {_watch.Accepted.Count} accepted transactions are on L1"),
                () => _watch.Accepted.All(IsOnL1));
            DrillChain.Check(
                _watch.Broken == 0 && !watching.IsCompleted, Invariant($"{_watch.Broken} promises are broken"));
        }
        finally
        {
            await load.CancelAsync();
            await watch.CancelAsync();
            await Task.WhenAll(sending, watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RunAheadAsync(TimeSpan duration, LoadSender sender)
    {
        _watch.Gaps.BeginFault();
        SetFault(isOn: true);
        await Task.Delay(duration, token);
        ulong slots = Backlog.Slots;
        string health = (await chain.GetAsync("overview")).GetProperty("health").GetProperty("status").GetString()!;
        SetFault(isOn: false);
        DrillChain.Check(
            slots + 1 >= duration / Slot, Invariant($"after {duration.TotalSeconds} s the backlog has {slots} slots"));
        DrillChain.Check(health != "unavailable", $"the gateway's health is {health}");

        DateTimeOffset returned = Node.Clock.GetUtcNow();
        await chain.UntilAsync("the backlog drains under load", () => Backlog.Slots <= 2);
        Console.WriteLine(Invariant($"it took {(Node.Clock.GetUtcNow() - returned).TotalSeconds:F1} s"));
        (TimeSpan gap, DateTimeOffset from) = _watch.Gaps.EndFault();
        DrillChain.Check(
            gap <= LongestGap,
            Invariant($"the longest gap between flashblocks is {gap.TotalMilliseconds:F0} ms, from {from:T}"));
        DrillChain.Check(
            sender.Refusals.IsEmpty, $"no transaction is rejected {sender.Refusals.Keys.FirstOrDefault()}");
    }

    private async Task RunToBoundAsync(LoadSender sender)
    {
        SetFault(isOn: true);
        await chain.UntilAsync("the chain rejects transactions", () => !sender.Refusals.IsEmpty);
        await chain.UntilAsync("the alarm backlog-full is raised", () => chain.HasAlarm("backlog-full"));
        string reason = sender.Refusals.Keys.First();
        DrillChain.Check(
            reason.Contains(Rejection, StringComparison.Ordinal)
                && reason.Contains(Invariant($"{ShortBound} slots"), StringComparison.Ordinal),
            $"the answer names the bound: {reason}");
        JsonElement backlog = (await chain.GetAsync("overview")).GetProperty("backlog");
        DrillChain.Check(
            backlog.GetProperty("slots").GetInt32() >= ShortBound && backlog.GetProperty("isStopped").GetBoolean(),
            $"the Status API shows it: {backlog}");
        Console.WriteLine(Invariant($"a rejection takes {Percentiles.Of(sender.Refused).P50} ms (p50)"));

        int accepted = sender.Accepted;
        SetFault(isOn: false);
        await chain.UntilAsync(
            "the chain resumes by itself",
            () => sender.Accepted > accepted && Backlog.Slots <= 2 && !chain.HasAlarm("backlog-full"));
    }

    private void SetFault(bool isOn)
    {
        if (fault == OutageFault.Unreachable)
        {
            Node.L1Faults!.IsUnavailable = isOn;
        }
        else
        {
            Node.L1Faults!.BlobBaseFee = isOn ? 2 * new SiloOptions().CheckpointMaxBlobGwei * Gwei : UsualBlobFee;
        }
    }

    private bool IsOnL1(Hash256 transaction) =>
        Node.Replica.View is var view
        && view.FindTransaction(in transaction)?.Block.Number <= view.Tips.Checkpointed.Number;
}
