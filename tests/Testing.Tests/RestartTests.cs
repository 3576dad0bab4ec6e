using System.Text.Json;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Statuses;
using Cloud.Settlement.Rollups;
using Cloud.Testing.L1;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Testing.Tests;

/// <summary>A whole chain that is stopped, and started again on an L1 that has moved on.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class RestartTests : IDisposable
{
    private const int HistoryBlocks = 60;

    private readonly string _folder = Directory.CreateTempSubdirectory("restart").FullName;
    private readonly HttpClient _http = new();
    private readonly CancellationTokenSource _limit =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

    public RestartTests() => _limit.CancelAfter(TimeSpan.FromMinutes(6));

    private CancellationToken Cancel => _limit.Token;

    public void Dispose()
    {
        _http.Dispose();
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task On_an_L1_without_the_deployments_block_a_node_restarts_rebuilds_and_keeps_its_proofs()
    {
        PreconfCloudOptions options = new()
        {
            DataFolder = _folder,
            Plan = PreconfCloudOptions.Quick with { Slot = TimeSpan.FromSeconds(6) },
            L1Habits = new L1Habits { HistoryBlocks = HistoryBlocks, EpochBlocks = 4 },
            Accounts = 2,
        };
        await using (PreconfCloud first = await PreconfCloud.StartAsync(options, Cancel))
        {
            await ExpireDeploymentAsync(first);
        }

        Hash256 old;
        await using (PreconfCloud second = await PreconfCloud.StartAsync(options, Cancel))
        {
            old = await _http.SendAsync(second, 0, 0, Cancel);
            await second.WaitForAsync<TransactionStatus.Checkpointed>(old, Cancel);
            await ProofAsync(second, old);
        }

        // Blobs carry no signatures, so only what the gateway has stored has the proposer's now.
        Directory.Delete(Path.Combine(_folder, "replica"), recursive: true);
        await using PreconfCloud third = await PreconfCloud.StartAsync(options, Cancel);
        TransactionProof proof = await ProofAsync(third, old);
        Assert.Single(proof.Rungs.OfType<ProofRung.Proposed>());
        ProofVerdict verdict = new ProofVerifier().Verify(proof);
        Assert.True(verdict.IsSound, string.Join(" ", verdict.Rungs));
        Assert.Equal("checkpointed", verdict.Rungs[^1].Status);

        Hash256 fresh = await _http.SendAsync(third, 1, 0, Cancel);
        Assert.Contains(fresh.ToString(), await FirstTransactionEventAsync(third), StringComparison.Ordinal);
    }

    private async Task ExpireDeploymentAsync(PreconfCloud cloud)
    {
        await cloud.L1!.RunAsync(TimeSpan.Zero, Cancel);
        RollupL1 l1 = cloud.Services.GetRequiredService<RollupL1>();
        BlockTag deployment = BlockTag.Of(cloud.Deployment.DeploymentBlock);
        while (await cloud.L1Client.GetBlockAsync(deployment, Cancel).FailureAsync() is null)
        {
            // The node must have read a block before L1 expires it.
            await l1.Watcher.WaitForPollAsync(Cancel);
            for (int block = 0; block < HistoryBlocks / 4; block++)
            {
                await cloud.L1.MineAsync(Cancel);
            }
        }

        await l1.Watcher.WaitForPollAsync(Cancel);
    }

    private async Task<TransactionProof> ProofAsync(PreconfCloud cloud, Hash256 transaction)
    {
        Uri address = new(cloud.Address, $"/api/v1/transactions/{transaction}/proof?rung=checkpointed");
        using PeriodicTimer timer = new(TimeSpan.FromMilliseconds(100));
        while (true)
        {
            using HttpResponseMessage response = await _http.GetAsync(address, Cancel);
            if (response.IsSuccessStatusCode)
            {
                byte[] json = await response.Content.ReadAsByteArrayAsync(Cancel);
                return Assert.IsType<ProofReading.Ok>(TransactionProofJson.Read(json)).Proof;
            }

            await timer.WaitForNextTickAsync(Cancel);
        }
    }

    /// <summary>The first event about a transaction since the gateway's start, as a web-hook gets it.</summary>
    private async Task<string> FirstTransactionEventAsync(PreconfCloud cloud)
    {
        using JsonDocument overview =
            JsonDocument.Parse(await _http.GetStringAsync(new Uri(cloud.Address, "/api/v1/overview"), Cancel));
        string log = overview.RootElement.GetProperty("lastEventId").GetString()!.Split('-')[0];
        using StreamReader lines = new(await _http.GetStreamAsync(
            new Uri(cloud.Address, $"/api/v1/events?types=transaction&after={log}-0"), Cancel));
        while (await lines.ReadLineAsync(Cancel) is { } line)
        {
            // An old transaction can be proven or finalized at any time, and that is news.
            if (line.StartsWith("data:", StringComparison.Ordinal)
                && line.Contains("\"hash\"", StringComparison.Ordinal)
                && !line.Contains("\"state\":\"proven\"", StringComparison.Ordinal)
                && !line.Contains("\"state\":\"finalized\"", StringComparison.Ordinal))
            {
                return line;
            }
        }

        throw new EndOfStreamException();
    }
}
