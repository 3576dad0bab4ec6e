using System.Text.Json;
using Cloud.Replica.Statuses;

namespace Cloud.Testing.Tests;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class ChunkSignersTests
{
    [Fact]
    public async Task A_chunk_names_every_member_and_who_of_them_is_in_its_certificate()
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(8));
        using HttpClient http = new();
        await using PreconfCloud cloud = await PreconfCloud.StartAsync(cancellationToken: limit.Token);
        Hash256 sent = await http.SendAsync(cloud, 0, 0, limit.Token);
        await cloud.WaitForAsync<TransactionStatus.Locked>(sent, limit.Token);

        Uri block = new(cloud.Address, $"api/v1/blocks/{cloud.Replica.View.FindTransaction(in sent)?.Block.Number}");
        JsonElement chunk = JsonElement.Parse(await http.GetStringAsync(block, limit.Token));
        string?[] members =
            [.. chunk.GetProperty("members").EnumerateArray().Select(one => one.GetProperty("attendance").GetString())];
        Assert.Equal(cloud.Deployment.Genesis.Committee.CommitteeSize, members.Length);
        Assert.Equal(chunk.GetProperty("attestations").GetInt32(), members.Count(one => one == "sent"));
    }
}
