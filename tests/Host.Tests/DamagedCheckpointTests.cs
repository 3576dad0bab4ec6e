using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Ingress;
using Cloud.Settlement.LatePublishing;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests;

/// <summary>A node on a local L1, where a locked checkpoint is posted with one wrong byte.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class DamagedCheckpointTests : IDisposable
{
    private const string RichKey = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80";

    private const string PoorKey = "0x1111111111111111111111111111111111111111111111111111111111111111";

    private static readonly string Cli = Path.Combine(AppContext.BaseDirectory, "cloud.dll");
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
        string proof = await SaveLockedProofAsync(host, http);
        await AssertFailedPostingFailsChallengeAsync(host, locked, proof);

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

    /// <summary>Gets a transaction locked. Its served proof must have the first round's attestations.</summary>
    /// <returns>The proof's file.</returns>
    private async Task<string> SaveLockedProofAsync(RollupHost host, HttpClient http)
    {
        Transaction transfer = HostApi.Transfer(TestAccount.Of(0), host.ChainId);
        while (await host.Replica.SubmitAsync(transfer.Raw.Memory) is not SubmitOutcome.Accepted)
        {
            await PollAsync();
        }

        Uri address = new(host.Address, $"/api/v1/transactions/{transfer.Hash}/proof?rung=locked");
        byte[]? served = null;
        while (served is null)
        {
            await PollAsync();
            using HttpResponseMessage answer = await http.GetAsync(address, _limit.Token);
            served = answer.IsSuccessStatusCode ? await answer.Content.ReadAsByteArrayAsync(_limit.Token) : null;
        }

        TransactionProof proof = Assert.IsType<ProofReading.Ok>(TransactionProofJson.Read(served)).Proof;
        ProofRung.Locked rung = Assert.IsType<ProofRung.Locked>(proof.Rungs[^1]);
        CheckpointCertificate first = Assert.IsType<CheckpointCertificate>(rung.Attestations);
        Assert.Equal(AttestationKind.Executed, first.Attestation);
        Assert.Equal(rung.Certificate.Checkpoint.Hash, first.CheckpointHash);
        Assert.IsType<CertificateCheck.Valid>(first.Check(new SigningDomains(proof.Context), proof.Committee!));

        string file = Path.Combine(_folder, "locked.proof.json");
        await File.WriteAllBytesAsync(file, served, _limit.Token);
        return file;
    }

    /// <summary>Runs <c>cloud challenge</c> with a key that has no ETH, which leaves L1 as it is.</summary>
    private async Task AssertFailedPostingFailsChallengeAsync(RollupHost host, ILatePublications locked, string proof)
    {
        while (await locked.FindNextAsync(_limit.Token) is not { Checkpoint.Header.Slot: var slot }
            || host.Clock.GetUtcNow() < host.Replica.Timetable.Consensus.SlotStart(slot))
        {
            await PollAsync();
        }

        Dictionary<string, string?> key = new() { ["PRECONF_L1_KEY"] = PoorKey };
        string[] words = [Cli, "challenge", proof, "--url", $"{host.Address}", "--l1", $"{host.L1Address}", "--json"];
        (int code, string output, string errors) = await Command.RunAsync(_folder, key, "dotnet", words);
        Assert.True(code == 2 && output.Length > 0, $"exit code {code}: {errors}{output}");
        Assert.Contains(
            JsonElement.Parse(output).GetProperty("failures").EnumerateArray(),
            static failure => failure.GetString()!.EndsWith("a posting failed", StringComparison.Ordinal));
    }

    /// <summary>Runs <c>cloud publish</c>, again while L1 has no block of the checkpoint's slot.</summary>
    private async Task<string> PublishAsync(RollupHost host)
    {
        Dictionary<string, string?> key = new() { ["PRECONF_L1_KEY"] = RichKey };
        string[] words =
            [Cli, "publish", "--url", $"{host.Address}", "--l1", $"{host.L1Address}", "--data", _folder, "--json"];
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
            Plan = FundedAccounts.AddTo(
                Realistic.Plan with { CommitteeSize = 4, InclusionWindow = 10 }, 1, throughInbox: false),
            Payer = LocalL1.Rich,
            OwnL1 = Realistic.OwnL1(),
            Listen = "http://127.0.0.1:0",
            Settings = new ConfigurationBuilder()
                .AddInMemoryCollection([new("Silo:Isolated", "true"), new("Silo:FeeRecipient", $"{FeeRecipient}")])
                .Build(),
        },
        _limit.Token);
}
