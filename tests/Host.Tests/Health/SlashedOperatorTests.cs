using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Host.Tests.Fleet;
using Cloud.Host.Tests.Repair;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Testing;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests.Health;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class SlashedOperatorTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("slashed-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_alarm_the_doctor_and_the_api_name_the_transaction_with_the_evidence_also_after_a_restart()
    {
        PreconfCloudOptions options = new() { DataFolder = _folder, Plan = Realistic.ShortPlan };
        Punishment paid;
        await using (PreconfCloud cloud = await Realistic.StartAsync(options, _token))
        {
            await StoppedChain.UntilAsync(() => cloud.Replica.View.Latest.Proposal is not null);
            await SignTwiceAsync(cloud);
            RollupL1 l1 = cloud.Services.GetRequiredService<RollupL1>();
            await StoppedChain.UntilAsync(() => l1.View!.State.Punishments.Count > 0);
            paid = l1.View!.State.Punishments[0];
            await AlarmAsync(cloud, paid);
        }

        await using PreconfCloud again = await Realistic.StartAsync(options, _token);
        await AlarmAsync(again, paid);
        (int code, string said, _) =
            await RepairTests.CloudAsync(_folder, "doctor", "--json", "--url", again.Address.ToString());
        Assert.Equal(1, code);
        Assert.Contains(paid.Transaction.ToString(), said, StringComparison.Ordinal);

        using HttpClient http = new() { BaseAddress = again.Address };
        JsonElement validator = await http.GetFromJsonAsync<JsonElement>($"api/v1/validators/{paid.Validator}", _token);
        JsonElement penalty = Assert.Single(validator.GetProperty("penalties").EnumerateArray());
        Assert.Equal(
            ("equivocation", paid.Transaction.ToString(), paid.Amount.ToString()),
            (Text("kind"), Text("transaction"), Text("amount")));

        string? Text(string name) => penalty.GetProperty(name).GetString();
    }

    private static async Task AlarmAsync(PreconfCloud cloud, Punishment paid)
    {
        DateTimeOffset end = DateTimeOffset.UtcNow.AddMinutes(1);
        await HostApi.UntilAsync(() => Task.FromResult(Find() is not null || DateTimeOffset.UtcNow > end));
        Alarm? alarm = Find();
        Assert.NotNull(alarm);
        Assert.Contains(paid.Validator.ToString(), alarm.Cause, StringComparison.Ordinal);
        Assert.Contains(paid.Transaction.ToString(), alarm.Cause, StringComparison.Ordinal);

        Alarm? Find() => cloud.Host.Alarms.Active.FirstOrDefault(static one => one.Kind.Name == "validator-slashed");
    }

    /// <summary>Somebody else has the proposer's key, and signs another chunk for its place.</summary>
    private static async Task SignTwiceAsync(PreconfCloud cloud)
    {
        ChunkProposal chunk = cloud.Replica.View.Latest.Proposal!;
        ChunkHeader own = chunk.Header;
        byte[] key = RollupKeys.LoadOrCreate(Path.Combine(cloud.DataFolder, RollupKeys.FileName), 0).Validators
            .First(one => Secp256k1.TryGetAddress(one, out Address address) && address == own.Producer);
        ChunkHeader other = new(
            own.Slot,
            own.Producer,
            own.Index,
            own.IsLast,
            own.InHash,
            own.Block with { GasUsed = own.Block.GasUsed + 1 },
            own.Transactions);
        Signature signature = Secp256k1.Sign(key, new SigningDomains(chunk.Context).Digest(other.Statement));
        await cloud.Replica.ChunkArrivedAsync(new Validated<ChunkProposal>(
            new(chunk.Context, other, signature, chunk.Bodies), new Validity.Accepted(own.Producer)));
    }
}
