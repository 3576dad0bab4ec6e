using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Feed;
using Cloud.Replica.Statuses;
using Cloud.Tests;

namespace Cloud.Testing.Tests;

/// <summary>Evidence from the feed to the contract over a whole chain with a real L1.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class SlashingTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task A_proposer_that_signs_two_chunks_loses_stake_without_any_command()
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        using HttpClient http = new();
        await using PreconfCloud cloud = await Realistic.StartAsync(new PreconfCloudOptions { Plan = Realistic.Plan with { CommitteeSize = 48 } }, limit.Token);
        await cloud.WaitForAsync<TransactionStatus.Attested>(await http.SendAsync(cloud, 0, 0, limit.Token), limit.Token);

        while (cloud.Replica.View.Latest.Proposal is null)
        {
            // A quorum signs transactions before their chunk is sealed.
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, limit.Token);
        }

        // Somebody else has the proposer's key, and signs another chunk for its place.
        ChunkProposal chunk = cloud.Replica.View.Latest.Proposal!;
        Address proposer = chunk.Header.Producer;
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(cloud.DataFolder, RollupKeys.FileName), 0);
        byte[] key = keys.Validators.First(candidate => Secp256k1.TryGetAddress(candidate, out Address address) && address == proposer);
        ChunkHeader other = new(
            chunk.Header.Slot, proposer, chunk.Header.Index, chunk.Header.IsLast, chunk.Header.InHash, chunk.Header.Block with { GasUsed = chunk.Header.Block.GasUsed + 1 }, chunk.Header.Transactions);
        Signature signature = Secp256k1.Sign(key, new SigningDomains(chunk.Context).Digest(other.Statement));
        ChunkProposal second = new(chunk.Context, other, signature, chunk.Bodies);
        Assert.IsType<FeedOutcome.Equivocation>(await cloud.Replica.ChunkArrivedAsync(new Validated<ChunkProposal>(second, new Validity.Accepted(proposer))));

        JsonElement punishment = await PunishmentAsync(http, cloud, proposer, limit.Token);
        Assert.Equal("170000000000000000", punishment.GetProperty("amount").GetString());
    }

    private static async Task<JsonElement> PunishmentAsync(HttpClient http, PreconfCloud cloud, Address offender, CancellationToken cancellationToken)
    {
        while (true)
        {
            JsonElement page = await http.GetFromJsonAsync<JsonElement>(new Uri(cloud.Address, $"api/v1/validators/{offender}"), cancellationToken);
            foreach (JsonElement evidence in page.GetProperty("evidence").EnumerateArray())
            {
                if (evidence.TryGetProperty("punishment", out JsonElement punishment))
                {
                    return punishment;
                }
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, cancellationToken);
        }
    }
}
