using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests;

/// <summary>A node on a local L1, where a checkpoint is posted without its data, and a child on top of it.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class BuriedCheckpointTests : IAsyncLifetime
{
    private const string None = "0x0";
    private const string TenEther = "0x8ac7230489e80000";

    private readonly string _folder = Directory.CreateTempSubdirectory("buried-").FullName;
    private readonly CancellationTokenSource _limit =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
    private RollupHost _host = null!;

    private RollupKeys Keys => RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), 0);

    private RollupState State => _host.Services.GetRequiredService<RollupL1>().View!.State;

    public async ValueTask InitializeAsync()
    {
        _limit.CancelAfter(TimeSpan.FromMinutes(5));
        _host = await RollupHost.StartAsync(
            new RollupHostOptions
            {
                DataFolder = _folder,

                // The window is long enough for the test to post in.
                Plan = Realistic.ShortPlan with
                {
                    CommitteeSize = 4,
                    EpochSlots = 4,
                    MaxBacklog = TimeSpan.FromSeconds(36),
                    InclusionWindow = 10,
                },
                Payer = LocalL1.Rich,
                OwnL1 = Realistic.OwnL1(),
                Listen = "http://127.0.0.1:0",
                LogLevel = LogLevel.Warning,
            },
            _limit.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_wrong_body_under_a_child_is_mended_and_both_are_proven()
    {
        (LatePublication first, LatePublication second) = await HoldBackTwoAsync();
        CheckpointHeader header = first.Checkpoint.Header;
        byte[] blob = Assert.Single(first.Checkpoint.Blobs).ToArray();
        blob[5_000] ^= 1;

        Hash256 wrong = await ProposeAsync(header, first.Committee, first.ParentBlobsHash, blob);
        await ProposeAsync(
            second.Checkpoint.Header, second.Committee, wrong, Assert.Single(second.Checkpoint.Blobs).ToArray());
        await UntilAsync(() => State.Find(second.Checkpoint.Header.Hash) is not null);
        Assert.True(_host.Replica.View.Tips.Checkpointed.Number < header.FirstBlock);

        await AssertRepairedAsync(second.Checkpoint.Header);
    }

    [Fact]
    public async Task A_checkpoint_whose_data_nobody_has_is_dropped_with_its_child_long_before_the_prune()
    {
        (LatePublication first, LatePublication second) = await HoldBackTwoAsync();
        (Hash256 parent, Hash256 parentBlobs) = (first.Checkpoint.Header.Parent, first.ParentBlobsHash);
        foreach (LatePublication own in (LatePublication[])[first, second])
        {
            // The validators might have signed these off before a restore.
            CheckpointHeader known = own.Checkpoint.Header;
            CheckpointHeader lost = new(
                known.Slot, parent, known.FirstBlock, known.Chunks, parent, parent, parent, known.InHash, default,
                known.Timestamp, default, 0);
            parentBlobs = await ProposeAsync(lost, own.Committee, parentBlobs, SignOff(lost, own.Committee));
            parent = lost.Hash;
        }

        await UntilAsync(() => State.Find(parent) is not null);
        await AssertRepairedAsync(second.Checkpoint.Header);
    }

    /// <summary>Gives the node its ETH back, and waits for the proof.</summary>
    private async Task AssertRepairedAsync(CheckpointHeader header)
    {
        await SetBalanceAsync(Keys.Keeper, TenEther);
        await SetBalanceAsync(Keys.Publisher, TenEther);

        // The prover reads L1 and the blobs alone.
        ulong last = header.FirstBlock + header.Chunks - 1;
        await UntilAsync(() => _host.Replica.View.Tips.Proven.Number >= last);
        Assert.Equal(header.BlockHash, _host.Replica.View.FindHeader(last)!.ComputeHash());
        Assert.Empty(State.Punishments);
    }

    /// <summary>Takes the node's ETH, and waits until L1 would take the next two locked checkpoints.</summary>
    private async Task<(LatePublication, LatePublication)> HoldBackTwoAsync()
    {
        await UntilAsync(() => _host.Replica.View.CheckpointedSlot is not null);
        await SetBalanceAsync(Keys.Publisher, None);
        await UntilAsync(() => _host.Replica.View.Locks is [var next, _, _, _, ..]
            && next.Checkpoint.Parent == State.Pending.Record.PayloadHash);

        // The keeper's key would mend or replace the first checkpoint before the child is on top.
        await SetBalanceAsync(Keys.Keeper, None);
        ReplicaLocks locks = _host.Services.GetRequiredService<ReplicaLocks>();
        return (await CompleteAsync(0), await CompleteAsync(1));

        async Task<LatePublication> CompleteAsync(int place)
        {
            LockedCheckpoint locked = (await locks.CompleteAsync(_host.Replica.View.Locks[place], _limit.Token))!;
            ulong epoch = _host.Deployment.Genesis.Committee.EpochOf(locked.Header.Slot);
            return new LatePublication(locked, State.Committees[epoch], State.Pending.Record.BlobsHash, 0);
        }
    }

    /// <summary>A blob with the committee's sign-offs, and no body.</summary>
    private byte[] SignOff(CheckpointHeader header, Committee committee)
    {
        SigningContext context = _host.Deployment.Genesis.Context;
        Hash256 digest = new SigningDomains(context).Digest(
            new Statement(Duty.CheckpointAttestation(header.Slot, AttestationKind.Executed), header.Hash));
        SignerSet signers = SignerSet.Of(committee.Members.Select(
            (member, place) => KeyValuePair.Create(place, Secp256k1.Sign(KeyOf(member), digest))));
        BlobAttestations attestations = BlobAttestations.From(
            new CheckpointCertificate(context, header.Slot, AttestationKind.Executed, header.Hash, signers));
        Assert.True(new BlobFrame(attestations, new byte[1], 1, BodyCompression.None).Encode()
            .TryGet(out ImmutableArray<Bytes> blobs, out _));
        return Assert.Single(blobs).ToArray();
    }

    /// <summary>Posts a header with a blob in the name of its proposer.</summary>
    /// <returns>The hash of its blobs.</returns>
    private async Task<Hash256> ProposeAsync(
        CheckpointHeader header, Committee committee, Hash256 parentBlobs, byte[] blob)
    {
        Address rollup = _host.Deployment.Genesis.Rollup;
        BlobSidecar sidecar = BlobSidecarBuilder.Build([blob]);
        Hash256 blobsHash = CheckpointRecord.HashOfBlobs([.. sidecar.VersionedHashes]);
        Hash256 digest =
            Keccak256.Hash(RollupDigests.Publication(_host.ChainId, rollup, header.Slot, header.Hash, blobsHash));
        Bytes call = RollupCalls.ProposeWith(
            parentBlobs,
            CompactSignature.From(Secp256k1.Sign(KeyOf(committee.ProposerAt(header.Slot)), digest)),
            header.Encode(),
            State.Inbox.CountAt(header.InHash)!.Value,
            new CommitteeTree(committee).ProposerProof(header.Slot),
            []);
        (TimeSpan timeout, TimeSpan poll) = (TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(100));
        L1Sender sender = new(_host.L1Client, LocalL1.Rich, AnvilProcess.ChainId, timeout, poll, TimeProvider.System);
        ContractCallOutcome outcome =
            await new ContractCaller(sender, _host.L1Client, rollup).SendAsync(call, sidecar, _limit.Token);
        Assert.True(outcome is ContractCallOutcome.Mined, $"{outcome}");
        return blobsHash;
    }

    private byte[] KeyOf(Address member) =>
        Keys.Validators.First(key => Secp256k1.TryGetAddress(key, out Address own) && own == member);

    private async Task SetBalanceAsync(IL1Signer key, string wei)
    {
        using HttpClient http = new();
        string[] balance = [$"{key.Address}", wei];
        object request = new { jsonrpc = "2.0", id = 1, method = "anvil_setBalance", @params = balance };
        using HttpResponseMessage response = await http.PostAsJsonAsync(_host.L1Address, request, _limit.Token);
        response.EnsureSuccessStatusCode();
    }

    private async Task UntilAsync(Func<bool> holds)
    {
        while (!holds())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, _limit.Token);
        }
    }
}
