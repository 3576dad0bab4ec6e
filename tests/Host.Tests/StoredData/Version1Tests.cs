using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Grains.Tallies;
using Cloud.Migrations;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Silo;
using Cloud.Silo.States;
using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;

namespace Cloud.Host.Tests.StoredData;

/// <summary>A data folder of format version 1: four validators, 13 blocks, checkpoints on L1.</summary>
[Trait("Time", "Driven")]
public sealed class Version1Tests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("version-1").FullName;

    public void Dispose() => HostProcess.DeleteFolder(_folder);

    [Fact]
    public async Task Each_signed_chunk_is_in_its_proposers_ledger_after_the_migration()
    {
        string data = await StoredFolder.UnpackAsync(1, _folder);
        RollupDeployment deployment = RollupDeployment.Load(data)!;
        (Address rollup, SigningDomains domains) = (deployment.Genesis.Rollup, new SigningDomains(deployment.Genesis.Context));
        string grains = Path.Combine(data, "grains");
        new FolderMigration(data).Run();
        new FolderMigration(data).Run();

        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        using LmdbGrainStorage storage = new(
            GrainStates.Storage, new LmdbGrainStorageOptions { Directory = grains }, services.GetRequiredService<Serializer>(), services.GetRequiredService<IActivatorProvider>());
        int chunks = 0;
        for (ulong slot = 1; slot <= 5; slot++)
        {
            for (uint index = 0; index < 6; index++)
            {
                GrainState<TallyState> tally = new();
                await storage.ReadStateAsync(GrainStates.Tally, GrainId.Create("chunk", GrainKeys.Of(rollup, slot, index)), tally);
                foreach (byte[] encoded in tally.State!.Proposals)
                {
                    ChunkProposal proposal = ((Decoded<ChunkProposal>.Ok)ChunkProposal.Decode(encoded)).Value;
                    GrainState<LedgerState> ledger = new();
                    await storage.ReadStateAsync(GrainStates.Ledger, GrainId.Create("validator", GrainKeys.Of(rollup, proposal.Header.Block.FeeRecipient)), ledger);
                    SignedDuty signed = Assert.Single(ledger.State!.Signed.Select(entry => entry.ToSigned()), signed => signed.Duty == proposal.Header.Statement.Duty);
                    Assert.Equal(domains.Digest(proposal.Header.Statement), signed.SigningRoot);
                    chunks++;
                }
            }
        }

        Assert.Equal(15, chunks);
    }

    [Fact]
    public async Task A_program_that_knows_the_old_format_only_is_told_so_in_a_sentence()
    {
        string data = await StoredFolder.UnpackAsync(1, _folder);
        string grains = Path.Combine(data, "grains");
        new FolderMigration(data).Run();
        StorageException refusal = Assert.Throws<StorageException>(() => LmdbEnvironment.Open(grains, new LmdbOptions { Format = "grains 1" }));
        Assert.Equal((StorageFault.VersionMismatch, "The file holds grains 3, and this program reads grains 1."), (refusal.Fault, refusal.Rule));
    }

    [Fact]
    [Trait("Category", "EndToEnd")]
    public async Task The_whole_folder_opens_answers_as_it_did_and_goes_on_across_Amsterdam_without_signing_twice()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        string data = await StoredFolder.UnpackAsync(1, _folder);
        JsonElement expected = StoredFolder.ExpectedOf(1);
        StoredFolder.ScheduleAmsterdam(data);
        using HostProcess host = new(data, SiloPorts.FindFree(), "--tps", "5");
        await host.StartedAsync();
        using HttpClient client = new() { BaseAddress = host.Address };
        Assert.Equal(expected.GetProperty("chainId").GetString(), (await host.AskAsync(client, "eth_chainId")).GetString());
        ImmutableArray<string> blocks = [.. expected.GetProperty("blocks").EnumerateArray().Select(block => block.GetString()!)];
        for (int number = 0; number < blocks.Length; number++)
        {
            Assert.Equal(blocks[number], (await host.AskAsync(client, "eth_getBlockByNumber", $"0x{number:x}", false)).GetProperty("hash").GetString());
        }

        foreach (JsonElement receipt in expected.GetProperty("receipts").EnumerateArray())
        {
            JsonElement found = await host.AskAsync(client, "eth_getTransactionReceipt", receipt[0].GetString()!);
            Assert.Equal((receipt[1].GetString(), receipt[2].GetString()), (found.GetProperty("status").GetString(), found.GetProperty("blockHash").GetString()));
        }

        string last = $"0x{blocks.Length - 1:x}";
        foreach (JsonProperty account in expected.GetProperty("accounts").EnumerateObject())
        {
            Assert.Equal(account.Value[0].GetString(), (await host.AskAsync(client, "eth_getBalance", account.Name, last)).GetString());
            Assert.Equal(account.Value[1].GetString(), (await host.AskAsync(client, "eth_getTransactionCount", account.Name, last)).GetString());
        }

        // Two slots later the old ones' duties have met their ledgers.
        while (Convert.ToInt64((await host.AskAsync(client, "eth_getBlockByNumber", "safe", false)).GetProperty("number").GetString(), 16) < blocks.Length + 12)
        {
            await Task.Delay(200, token);
        }

        host.Interrupt();
        Assert.Equal((0, ""), await host.EndedAsync());
        await AssertNothingIsSignedTwice(data);
    }

    private static async Task AssertNothingIsSignedTwice(string data)
    {
        Address rollup = RollupDeployment.Load(data)!.Genesis.Rollup;
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        using LmdbGrainStorage storage = new(
            GrainStates.Storage,
            new LmdbGrainStorageOptions { Directory = Path.Combine(data, "grains") },
            services.GetRequiredService<Serializer>(),
            services.GetRequiredService<IActivatorProvider>());
        GrainState<Grains.Faults.SlasherState> faults = new();
        await storage.ReadStateAsync(GrainStates.Faults, GrainId.Create("slasher", GrainKeys.Of(rollup)), faults);
        Assert.Empty(faults.State!.Evidence);
    }
}
