using System.Net.Http.Json;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chain;
using Cloud.Replica.Events;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Transactions;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests;

/// <summary>A node on a local L1, where a locked checkpoint is posted with one wrong byte.</summary>
[Trait("Category", "EndToEnd")]
public sealed class DamagedCheckpointTests : IDisposable
{
    private const string RichKey = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80";

    private static readonly Address FeeRecipient = Address.Parse("0x00000000000000000000000000000000000fee01");

    private readonly string _folder = Directory.CreateTempSubdirectory("damaged-").FullName;
    private readonly CancellationTokenSource _limit =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

    public void Dispose()
    {
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_wrong_body_is_rejected_from_a_stranger_and_is_skipped_and_replaced_from_the_proposer()
    {
        _limit.CancelAfter(TimeSpan.FromMinutes(8));
        await using RollupHost host = await StartAsync();
        using EventSubscription landings = ((Subscribing.Subscribed)host.Replica.Events.Subscribe(
            null, 1000, static seen => seen is ReplicaEvent.CheckpointLanded)).Subscription;

        // Without ETH the publisher misses the window, which leaves the time to others.
        Address publisher = RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), 0).Publisher.Address;
        using HttpClient http = new();
        string[] balance = [publisher.ToString(), "0x0"];
        object drain = new { jsonrpc = "2.0", id = 1, method = "anvil_setBalance", @params = balance };
        using HttpResponseMessage drained = await http.PostAsJsonAsync(host.L1Address, drain, _limit.Token);
        drained.EnsureSuccessStatusCode();

        ILatePublications locked = host.Services.GetRequiredService<ILatePublications>();
        LatePublication? target;
        while ((target = await locked.FindNextAsync(_limit.Token)) is null || !await PostDamagedAsync(host, target))
        {
            await PollAsync();
        }

        CheckpointHeader header = target.Checkpoint.Header;
        List<SkipReason?> seen = [];
        while (!seen.Contains(null))
        {
            ReplicaEvent.CheckpointLanded landed =
                (ReplicaEvent.CheckpointLanded)await landings.Reader.ReadAsync(_limit.Token);
            seen.AddRange(landed.Header == header ? [landed.Skipped] : []);
        }

        Assert.Equal([SkipReason.UnreadableData, null], seen);

        // The next one waits too, and anybody can post it with what the gateway hands out.
        while ((target = await locked.FindNextAsync(_limit.Token)) is null
            || host.Clock.GetUtcNow() < host.Replica.Timetable.Consensus.SlotStart(target.Checkpoint.Header.Slot))
        {
            await PollAsync();
        }

        Assert.Contains(target.Checkpoint.Header.Hash.ToString(), await PublishAsync(host), StringComparison.Ordinal);

        // The prover reads L1 and the blobs alone.
        L1Duties duties = host.Services.GetRequiredService<L1Duties>();
        while (duties.Followed.Block < header.FirstBlock)
        {
            await PollAsync();
        }

        // The settings have reached the node, and each kind of re-execution has run.
        Assert.Equal(FeeRecipient, header.FeeRecipient);
        Assert.True(host.Replica.SecondExecutions > 0);
        Assert.True(host.Replica.IsolatedExecutions >= 3 * header.Chunks);
    }

    /// <summary>Runs <c>cloud publish</c>, again while L1 has no block of the checkpoint's slot.</summary>
    private async Task<string> PublishAsync(RollupHost host)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "cloud.dll");
        Dictionary<string, string?> key = new() { ["PRECONF_L1_KEY"] = RichKey };
        string[] words =
            [program, "publish", "--url", $"{host.Address}", "--l1", $"{host.L1Address}", "--data", _folder, "--json"];
        while (true)
        {
            (int code, string output, string errors) = await Command.RunAsync(_folder, key, "dotnet", words);
            if (!(output + errors).Contains("SlotNotOpen", StringComparison.Ordinal))
            {
                Assert.True(code == 0, errors);
                return output;
            }

            await PollAsync();
        }
    }

    private Task PollAsync() => Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, _limit.Token);

    /// <summary>False while the contract refuses it: a checkpoint is locked before its slot begins on L1.</summary>
    private async Task<bool> PostDamagedAsync(RollupHost host, LatePublication target)
    {
        CheckpointHeader header = target.Checkpoint.Header;
        Address rollup = host.Deployment.Genesis.Rollup;
        if (host.Clock.GetUtcNow() < host.Replica.Timetable.Consensus.SlotStart(header.Slot))
        {
            return false;
        }

        byte[] blob = Assert.Single(target.Checkpoint.Blobs).ToArray();
        blob[5_000] ^= 1;
        BlobSidecar sidecar = BlobSidecarBuilder.Build([blob]);
        Hash256 blobsHash = CheckpointRecord.HashOfBlobs([.. sidecar.VersionedHashes]);
        Hash256 digest = Keccak256.Hash(
            RollupDigests.Publication(host.ChainId, rollup, header.Slot, header.Hash, blobsHash));
        byte[] proposer = RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), 0).Validators.First(
            key => Secp256k1.TryGetAddress(key, out Address own) && own == target.Committee.ProposerAt(header.Slot));
        (TimeSpan timeout, TimeSpan poll) = (TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(100));
        L1Sender sender = new(host.L1Client, LocalL1.Rich, AnvilProcess.ChainId, timeout, poll, TimeProvider.System);
        CheckpointLock votes = CheckpointLock.Of(target.Checkpoint.Lock, target.Committee);
        string rule = Assert.IsType<ContractCallOutcome.Refused>(await PostAsync([.. new byte[31], 1], votes)).Rule;
        if (rule is "SlotNotOpen" or "BeforeGenesis")
        {
            return false;
        }

        Assert.Equal("BadVote", rule);
        return await PostAsync(proposer, null) is ContractCallOutcome.Mined;

        Task<ContractCallOutcome> PostAsync(byte[] key, CheckpointLock? locked)
        {
            Bytes call = RollupCalls.ProposeWith(
                target.ParentBlobsHash,
                CompactSignature.From(Secp256k1.Sign(key, digest)),
                header.Encode(),
                target.DepositCount,
                new CommitteeTree(target.Committee).ProposerProof(header.Slot),
                [],
                locked);
            return new ContractCaller(sender, host.L1Client, rollup).SendAsync(call, sidecar, _limit.Token);
        }
    }

    private Task<RollupHost> StartAsync() => RollupHost.StartAsync(
        new RollupHostOptions
        {
            DataFolder = _folder,

            // The window is long enough for the test to post in, and the node posts nothing late meanwhile. A slot that
            // misses its lock on a busy machine holds the chain for that long, which the test's limit allows for.
            Plan = PreconfCloudOptions.Quick with { CommitteeSize = 4, InclusionWindow = 10 },
            Payer = LocalL1.Rich,
            OwnL1 = new DevNetL1(static _ => { }),
            Listen = "http://127.0.0.1:0",
            Settings = new ConfigurationBuilder()
                .AddInMemoryCollection([new("Silo:Isolated", "true"), new("Silo:FeeRecipient", $"{FeeRecipient}")])
                .Build(),
        },
        _limit.Token);
}
