using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Settlement.L1;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Tests.Clients;

/// <summary>What the first release offered to programs: it goes on working. The .NET part is this program, which is to compile as it stands; the rest is recorded in <c>tests/clients/released.json</c>.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class ReleasedProgramTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(12);

    [Fact]
    public async Task A_program_written_against_the_first_release_finds_all_that_it_uses()
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        List<string> progress = [];
        string folder = Directory.CreateTempSubdirectory("released-").FullName;
        PreconfCloudOptions options = new()
        {
            Plan = PreconfCloudOptions.Quick with { ChainId = 4321, CommitteeSize = 4, Profile = TimingProfile.Continuous },
            DataFolder = folder,
            Listen = "http://127.0.0.1:0",
            L1 = null,
            L1Beacon = null,
            Payer = LocalL1.Rich,
            KeyPassword = "blue door",
            Accounts = 6,
            FundThroughInbox = false,
            FlashblockInterval = TimeSpan.FromMilliseconds(200),
            WithL1Faults = true,
            LogLevel = LogLevel.Warning,
            Configure = builder => builder.Configuration["Gateway:Rpc:MaxLogBlocks"] = "10000",
            Progress = progress.Add,
        };
        try
        {
            await using PreconfCloud cloud = await PreconfCloud.StartAsync(options, cancellationToken: limit.Token);
            await UseAsync(cloud, limit.Token);
            Assert.NotEmpty(progress);
            await ForeignClientTests.RunAsync("surface", cloud, limit.Token);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task UseAsync(PreconfCloud cloud, CancellationToken token)
    {
        ReplicaNode replica = cloud.Replica;
        RollupNode node = cloud.Node;
        RollupDeployment deployment = cloud.Deployment;
        LocalL1 l1 = cloud.L1!;
        L1FaultProxy faults = cloud.L1Faults!;
        IL1Client client = cloud.L1Client;
        Assert.Equal((4321UL, true), (cloud.ChainId, cloud.IsGateway));
        Assert.Equal(cloud.ChainId, deployment.Genesis.Chain.ChainId);
        Assert.Same(replica, node.Replica);
        Assert.Equal((new Uri(cloud.Address, "rpc"), "/ws"), (cloud.RpcUrl, cloud.WebSocketUrl.AbsolutePath));
        Assert.True(Directory.Exists(cloud.DataFolder));
        Assert.NotNull(cloud.Services);
        Assert.NotNull(client);
        Assert.False(faults.IsDead);

        TestAccount account = cloud.Accounts[5];
        Assert.Equal(TestAccount.Of(5), account);
        TransactionReport report = await cloud.WaitForAsync<TransactionStatus.Attested>(await SendAsync(nonce: 0), token);
        Assert.True(report.Status.Level >= 3);
        await cloud.SettleAsync(token);
        DateTimeOffset before = cloud.Clock.GetUtcNow();
        await cloud.AdvanceTimeAsync(TimeSpan.FromHours(1), token);
        Assert.True(cloud.Clock.GetUtcNow() - before >= TimeSpan.FromHours(1));
        await l1.MineAsync(token);
        await l1.ReorganiseAsync(depth: 1, token);
        UInt256 balance = 5;
        await l1.GiveAsync(account.Address, balance, token);
        await cloud.WaitForAsync<TransactionStatus.Attested>(await SendAsync(nonce: 1), token);

        async Task<Hash256> SendAsync(ulong nonce)
        {
            Transaction transaction = account.Sign(new TransactionFields
            {
                ChainId = cloud.ChainId,
                Nonce = nonce,
                GasLimit = 21_000,
                To = account.Address,
                Value = 1,
                MaxFeePerGas = 10_000_000_000,
                MaxPriorityFeePerGas = 1,
            });
            return Assert.IsType<SubmitOutcome.Accepted>(await replica.SubmitAsync(transaction.Raw.Memory)).Hash;
        }
    }
}
