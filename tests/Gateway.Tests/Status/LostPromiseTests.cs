using System.Text.Json;
using Cloud.Gateway.Status;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Status;

/// <summary>What the status API says of transactions that the node's journal has lost, bytes and all.</summary>
public sealed class LostPromiseTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("lost").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Each_is_broken_and_stays_so_after_a_restart_and_on_a_node_that_has_only_the_incidents()
    {
        Hash256 shown;
        Hash256 waiting;
        await using (StatusChain first = await StatusChain.StartAsync())
        {
            await SyncAsync(first);
            await first.ShowAsync(shown = await first.SendAsync(first.Transfer(0, 0)));
            waiting = await first.SendAsync(first.Transfer(1, 5));
        }

        await using (StatusChain emptied = await StartAsync())
        {
            Assert.Equal(2, await SyncAsync(emptied));
            await AssertBrokenAsync(emptied);
            await emptied.RestartAsync();
            await AssertBrokenAsync(emptied);
        }

        await using StatusChain moved = await StartAsync();
        await AssertBrokenAsync(moved);

        async Task AssertBrokenAsync(StatusChain chain)
        {
            foreach ((Hash256 hash, string lost) in new[] { (shown, "preconfirmed"), (waiting, "pending") })
            {
                JsonElement found = await chain.GetUntilAsync(
                    $"/api/v1/transactions/{hash}", static one => one.GetProperty("broken").GetArrayLength() > 0);
                new SchemaCheck().Matches("Transaction", found);
                JsonElement broken = Assert.Single(found.GetProperty("broken").EnumerateArray());
                Assert.Equal("dropped", found.GetProperty("state").GetString());
                Assert.Equal(JsonValueKind.Null, found.GetProperty("from").ValueKind);
                Assert.Equal(lost, broken.GetProperty("lost").GetString());
                Assert.Equal("data-lost", broken.GetProperty("reason").GetProperty("code").GetString());
            }

            Assert.Equal(2, (await chain.GetAsync("/api/v1/broken-promises")).GetProperty("items").GetArrayLength());
        }
    }

    private async Task<int> SyncAsync(StatusChain chain)
    {
        await chain.Node.BeginSyncAsync(Path.Combine(_folder, "promises"));
        await chain.L1BlockAsync();
        return await chain.Node.SyncAsync(1, [], TimeSpan.Zero, TestContext.Current.CancellationToken);
    }

    private Task<StatusChain> StartAsync() => StatusChain.StartAsync(
        builder => builder.Services.AddSingleton(new StatusFolder(Path.Combine(_folder, "status"))));
}
