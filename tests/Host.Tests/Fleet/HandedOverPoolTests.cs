using Cloud.Execution.Inclusion;
using Cloud.Execution.Processing;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Genesis;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Silo.Fleet;
using Cloud.Silo.Rollups;
using Cloud.Storage;

namespace Cloud.Host.Tests.Fleet;

public sealed class HandedOverPoolTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("pool").FullName;

    private string File => Path.Combine(_folder, HandedOverPool.FileName);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_bundle_that_waits_moves_to_another_host_with_its_conditions_and_a_refusal_is_a_drop()
    {
        byte[] key = [.. Enumerable.Repeat((byte)1, 32)];
        Assert.True(Secp256k1.TryGetAddress(key, out Address sender));
        TimeSpan block = TimeSpan.FromSeconds(2);
        DateTimeOffset start = DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds());
        GenesisConfig genesis = new()
        {
            Chain = new ChainConfig { ChainId = 901 },
            Rollup = sender,
            Timing = ConsensusTiming.WithDefaults(TimingProfile.Continuous, start, 6 * block, block, block),
            Committee = new CommitteeRules(32, 1, 2, 2),
            Validators = [sender],
            Accounts = [new GenesisAccount(sender, ulong.MaxValue)],
        };
        Transaction[] sent = [Transfer(0), Transfer(1)];
        Conditions conditions = new() { MinBlock = 9, Bundle = [new(sent[0].Hash, false), new(sent[1].Hash, true)] };
        await using ReplicaNode former = await OpenAsync("former");
        Assert.IsType<SubmitOutcome.Accepted>(await former.SubmitAsync([sent[0].Raw, sent[1].Raw], conditions));
        Assert.False(ReplicaBacklog.HasDue(former));
        DurableFile.Write(File, HandedOverPool.Of(former, _folder).Encode());

        await using ReplicaNode next = await OpenAsync("next");
        HandedOverPool pool = HandedOverPool.Load(_folder)!;
        Transaction lost = Transfer(2);
        pool = pool with { Transactions = [.. pool.Transactions, new(lost.Raw.ToArray(), lost.Hash.ToArray())] };
        CancellationToken token = TestContext.Current.CancellationToken;
        Assert.Equal(2, await pool.SubmitAsync(next, _folder, null, TimeProvider.System, token));
        Assert.All(sent, one => Assert.Equal(conditions, next.Pool.TermsOf(one.Hash)?.Conditions));
        Assert.IsType<TransactionStatus.Dropped>(next.FindReport(lost.Hash)?.Status);

        Transaction Transfer(ulong nonce) => new TransactionFields
        {
            ChainId = 901,
            Nonce = nonce,
            MaxPriorityFeePerGas = 1_000,
            MaxFeePerGas = 10_000_000_000,
            GasLimit = 21_000,
            To = sender,
        }.Sign(key);

        async Task<ReplicaNode> OpenAsync(string name) => await ReplicaNode.OpenAsync(
            genesis, new ReplicaOptions { DataFolder = Path.Combine(_folder, name) }, new ReplicaServices());
    }

    [Fact]
    public void A_file_without_conditions_opens_and_one_with_damaged_conditions_does_not()
    {
        DurableFile.Write(File, """{"block":1,"transactions":[{"raw":"AQ==","anchor":null}]}"""u8);
        Assert.Null(Assert.Single(HandedOverPool.Load(_folder)!.Transactions).Conditions);
        DurableFile.Write(File, """{"block":1,"transactions":[{"raw":"AQ==","anchor":null,"conditions":"wA=="}]}"""u8);
        Assert.Throws<StorageException>(() => HandedOverPool.Load(_folder));
    }
}
