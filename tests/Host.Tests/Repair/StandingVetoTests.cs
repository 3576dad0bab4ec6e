using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Transactions;
using Cloud.Harness;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Replica.Statuses;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests.Repair;

/// <summary>A veto stands for the close delay, while the committee goes on and its later epochs are proven.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class StandingVetoTests : IDisposable
{
    // The close delay is the least that a proof window of ten epochs allows: 132 s.
    private static readonly RollupPlan Plan = FundedAccounts.AddTo(
        Realistic.ShortPlan with
        {
            CommitteeSize = 1,
            Chunk = TimeSpan.FromSeconds(1),
            ProofWindow = 10,
            CloseDelay = TimeSpan.Zero,
            WithdrawalDelay = TimeSpan.FromSeconds(60),
        },
        3,
        throughInbox: false);

    private readonly string _folder = Directory.CreateTempSubdirectory("veto-").FullName;
    private ulong _nonce;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true, "starting from the snapshot")]
    [InlineData(false, "The node begins with its own state")]
    [Trait("Category", "Long")]
    public async Task The_node_goes_back_to_an_old_state_reports_what_was_proven_and_has_it_proven_again(
        bool hasSnapshots, string start)
    {
        Hash256 lost = default;
        List<string> said = await StoppedChain.RunAsync(
            _folder,
            async host =>
            {
                if (lost.IsZero)
                {
                    await StoppedChain.UntilAsync(() => host.Replica.View.Tips.Finalized.Number > 4, host);
                    await SendUntilAsync(host, () => hasSnapshots || host.Replica.View.OldestState > 0);
                    await VetoNewestProofAsync(host);
                    lost = await StoppedChain.ProbeAsync(host, static status => status is TransactionStatus.Proven);
                    ulong vetoed = host.Replica.View.Latest.Number;
                    await SendUntilAsync(host, () => host.Replica.View.Latest.Number > vetoed + 80);
                    Assert.IsType<TransactionStatus.Proven>(host.Replica.FindReport(lost)?.Status);
                    await StoppedChain.UntilAsync(static () => false, host);
                }

                await StoppedChain.UntilAsync(
                    () => host.Replica.FindReport(lost)?.History.Any(static step => step.Broken is not null) == true,
                    host);
                await StoppedChain.ProbeAsync(host, static status => status is TransactionStatus.Proven);
                ProofReader reader = new(host.L1Client, host.Deployment.Genesis.Rollup);
                Assert.Empty(await reader.ReadVetoesAsync(Cancel));
                Assert.Null(await reader.FindEndAsync(Cancel));
                await UntilBookedAsync(host, host.Replica.View.CheckpointedSlot!.Value);
            },
            hasSnapshots ? null : OwnStateTests.ShortHistory,
            plan: Plan,
            archive: hasSnapshots ? Path.Combine(_folder, "archive") : null);

        Assert.Contains(said, line => line.StartsWith(start, StringComparison.Ordinal));
        Assert.DoesNotContain(said, line => line.Contains("from block 0", StringComparison.Ordinal));
    }

    /// <summary>The books would otherwise wait until the new chain has passed the revoked numbers.</summary>
    private static async Task UntilBookedAsync(RollupHost host, ulong slot)
    {
        using HttpClient http = new() { BaseAddress = host.Address };
        using PeriodicTimer timer = new(TimeSpan.FromSeconds(1));
        JsonElement[] booked = [];
        while (!booked.Any(one => one.GetProperty("slot").GetUInt64() >= slot))
        {
            await timer.WaitForNextTickAsync(Cancel);
            JsonElement page = JsonElement.Parse(await http.GetStringAsync("/api/v1/books/checkpoints", Cancel));
            booked = [.. page.GetProperty("items").EnumerateArray()];
        }

        StoredWatcher watcher = host.Services.GetRequiredService<RollupL1>().Watcher;
        Assert.All(booked, one => Assert.Equal(
            watcher.FindCheckpoint(one.GetProperty("number").GetUInt64())?.Posted.Record.Slot,
            one.GetProperty("slot").GetUInt64()));
    }

    /// <summary>An idle chain has one block in a slot, too few to outgrow a short history.</summary>
    private Task SendUntilAsync(RollupHost host, Func<bool> holds)
    {
        ulong? sentAt = null;
        return StoppedChain.UntilAsync(
            () =>
            {
                if (sentAt != host.Replica.View.Latest.Number)
                {
                    sentAt = host.Replica.View.Latest.Number;
                    TransactionFields transfer = StoppedChain.FieldsOf(host, _nonce++, StoppedChain.Receiver, []);
                    _ = host.Replica.SubmitAsync(StoppedChain.Sender.Sign(transfer).Raw.Memory);
                }

                return holds();
            },
            host);
    }

    private async Task VetoNewestProofAsync(RollupHost host)
    {
        IL1Signer prover = RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), 0).Prover;
        L1Sender sender = new(
            host.L1Client, prover, host.Deployment.L1ChainId, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(50),
            TimeProvider.System);

        // Right after a proof the node does not use that key.
        RollupL1 l1 = host.Services.GetRequiredService<RollupL1>();
        ulong good = l1.View!.State.Proven.Number;
        await StoppedChain.UntilAsync(() => l1.View.State.Proven.Number > good, host);
        L1Request veto = new(host.Deployment.Genesis.Rollup, ByName.Rollup("veto", good + 1));
        Assert.IsType<SenderOutcome.Mined>(await sender.SendAsync(veto, Cancel));
    }
}
