using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Grains.Interfaces;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Replica.Statuses;
using Cloud.Settlement.Keeping;
using Cloud.Testing.Clusters;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Testing.Tests;

[Trait("Category", "EndToEnd")]
public sealed class ClusterTests : IDisposable
{
    private const string Password = "a sentence for the test";

    private readonly HttpClient _http = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("keystores").FullName;
    private readonly CancellationTokenSource _limit =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

    private ulong _nonce;

    public ClusterTests() => _limit.CancelAfter(TimeSpan.FromMinutes(5));

    private CancellationToken Token => _limit.Token;

    public void Dispose()
    {
        _http.Dispose();
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_cluster_takes_no_data_folder() => await Assert.ThrowsAsync<ArgumentException>(
        () => Realistic.StartAsync(new() { Silos = 1, DataFolder = _folder }, Token));

    [Fact]
    [Trait("Category", "Long")]
    public async Task Promises_hold_while_silos_are_killed_restarted_added_and_stopped_and_time_moves()
    {
        await using PreconfCloud cloud = await Realistic.StartAsync(new() { Silos = 2 }, Token);
        SiloCluster cluster = cloud.Cluster!;
        List<Hash256> sent = [await SendAsync(cloud)];
        TestSilo proposer = await cluster.FindProposerAsync(Token);
        await cluster.KillAsync(proposer);
        Assert.False(proposer.IsRunning);
        sent.Add(await SendAsync(cloud));
        await cluster.RestartAsync(proposer, Token);
        TestSilo added = await cluster.AddAsync(Token);
        await cluster.StopAsync(cluster.Silos[1 - proposer.Number]);
        sent.Add(await SendAsync(cloud));
        await UntilAsync(() => added.Validators.Length + proposer.Validators.Length == 4);
        await cloud.AdvanceTimeAsync(TimeSpan.FromDays(1), Token);
        sent.Add(await SendAsync(cloud));
        await cluster.RestartAsync(added, Token);
        await AssertKeptAsync(cloud, sent);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_validator_runs_where_its_key_is_fails_over_to_another_holder_and_is_an_alarm_without_one()
    {
        List<IL1Signer> signers = [];
        for (int i = 0; i < 4; i++)
        {
            byte[] key = RollupKeys.CreateKey();
            signers.Add(Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(key)).Signer);
            await File.WriteAllTextAsync(Path.Combine(_folder, $"{i}"), KeystoreFile.Encrypt(key, Password), Token);
        }

        // No silo has a quorum. Only the last validator has one silo.
        Address[] validators = [.. signers.Select(static signer => signer.Address)];
        int[][] shares = [[0, 1], [1, 2], [2, 0], [3]];
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new()
            {
                Silos = shares.Length,
                KeyPassword = Password,
                Settings = Naming([0, 1, 2, 3]),
                SiloSettings = silo => Naming(shares[silo]),
            },
            Token);
        SiloCluster cluster = cloud.Cluster!;
        await UntilAsync(() => Running().Count() == 4);
        Assert.All(cluster.Silos, silo => Assert.Subset(
            shares[silo.Number].Select(key => validators[key]).ToHashSet(), silo.Validators.ToHashSet()));
        List<Hash256> sent = [await SendAsync(cloud)];
        await cloud.WaitForAsync<TransactionStatus.Locked>(sent[0], Token);

        // No silo has both keys, so the publisher's cannot answer for both.
        await AssertAnsweredAsync(cloud, signers[1], [validators[0], validators[3]]);

        await cluster.KillAsync(cluster.Silos.First(silo => silo.Validators.Contains(validators[0])));
        await UntilAsync(() => Running().Count() == 4);
        sent.Add(await SendAsync(cloud));
        await AssertKeptAsync(cloud, sent);
        Assert.Null(await FindAlarmAsync(cloud));

        await cluster.KillAsync(cluster.Silos[3]);
        await UntilAsync(async () => await FindAlarmAsync(cloud) is not null);
        Assert.Equal(
            $"No running silo has the key of 1 of the validators: {validators[3]}.", await FindAlarmAsync(cloud));

        // A call from a silo without the key activates the grain anywhere. It must not stay there.
        RollupGrains grains = cloud.Services.GetRequiredService<RollupGrains>();
        Assert.False((await grains.Validator(validators[3]).Wake(0)).CanSign);
        await cluster.RestartAsync(cluster.Silos[3], Token);
        await UntilAsync(async () => cluster.Silos[3].Validators.Length == 1 && await FindAlarmAsync(cloud) is null);
        await AssertKeptAsync(cloud, [await SendAsync(cloud)]);

        IEnumerable<Address> Running() => cluster.Silos.SelectMany(static silo => silo.Validators).Distinct();

        Dictionary<string, string?> Naming(int[] keys) =>
            new() { ["Silo:Keys:Validators"] = string.Join(',', keys.Select(key => Path.Combine(_folder, $"{key}"))) };
    }

    private async Task AssertAnsweredAsync(PreconfCloud cloud, IL1Signer witness, Address[] reported)
    {
        (Address rollup, TimeSpan poll) = (cloud.Deployment.Genesis.Rollup, TimeSpan.FromMilliseconds(100));
        ulong l1 = cloud.Deployment.L1ChainId;
        L1Sender payer = new(cloud.L1Client, LocalL1.Rich, l1, TimeSpan.FromMinutes(1), poll, TimeProvider.System);
        RollCallSender sender = new(payer, cloud.L1Client, rollup, cloud.ChainId);
        foreach (Address validator in reported)
        {
            Assert.IsType<ContractCallOutcome.Mined>(await sender.SignAsync(validator, witness, Token));
        }

        foreach (Address validator in reported)
        {
            await UntilAsync(async () =>
                await AbsenceRecord.ReadAsync(cloud.L1Client, rollup, validator, Token).OrDefaultAsync()
                    is { IsReported: false });
        }
    }

    private async Task AssertKeptAsync(PreconfCloud cloud, List<Hash256> sent)
    {
        foreach (Hash256 hash in sent)
        {
            Assert.DoesNotContain(
                (await cloud.WaitForAsync<TransactionStatus.Checkpointed>(hash, Token)).History,
                static entry => entry.Broken is not null);
        }
    }

    private async Task<Hash256> SendAsync(PreconfCloud cloud)
    {
        Hash256 hash = await _http.SendAsync(cloud, 0, _nonce++, Token);
        await cloud.WaitForAsync<TransactionStatus.Preconfirmed>(hash, Token);
        return hash;
    }

    private async Task<string?> FindAlarmAsync(PreconfCloud cloud)
    {
        using HttpResponseMessage health = await _http.GetAsync(new Uri(cloud.Address, "health/ready"), Token);
        return JsonElement.Parse(await health.Content.ReadAsStringAsync(Token)).GetProperty("reasons").EnumerateArray()
            .Where(static reason => reason.GetProperty("check").GetString() == "validator-without-silo")
            .Select(static reason => reason.GetProperty("reason").GetString())
            .SingleOrDefault();
    }

    private Task UntilAsync(Func<bool> holds) => UntilAsync(() => Task.FromResult(holds()));

    private async Task UntilAsync(Func<Task<bool>> holds)
    {
        while (!await holds())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, Token);
        }
    }
}
