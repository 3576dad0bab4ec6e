using Cloud.Replica.Snapshots;
using Cloud.Replica.Tests.Node;
using Cloud.Settlement.BlobStores;

namespace Cloud.Replica.Tests.Snapshots;

public sealed class SnapshotIndexTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Theory]
    [InlineData("2026-03-01T12:00:05.0000000+00:00")]
    [InlineData("2026-03-01 12:00:05Z")]
    [InlineData("2026-03-01T14:00:05+0200")]
    [InlineData("2026-03-01 12:00:05")]
    public async Task The_time_of_a_snapshot_is_read_as_other_tools_write_it(string text) =>
        Assert.Equal(new DateTimeOffset(2026, 3, 1, 12, 0, 5, TimeSpan.Zero), (await ReadAsync(text)).CreatedAt);

    [Fact]
    public async Task A_date_whose_order_is_unclear_is_refused_with_its_line()
    {
        SnapshotException refusal = await Assert.ThrowsAsync<SnapshotException>(() => ReadAsync("01/03/2026 12:00"));
        Assert.Contains("(line 2)", refusal.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private async Task<SnapshotManifest> ReadAsync(string createdAt)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        string folder = Directory.CreateDirectory(Path.Combine(_folder.Path, Address.Zero.ToString())).FullName;
        string index = $$"""
            {"format":1,"snapshots":[{"rollup":"{{Address.Zero}}","checkpoint":1,"block":2,"postedIn":3,"provenIn":4,
            "createdAt":"{{createdAt}}","parts":["00"]}]}
            """;
        await File.WriteAllTextAsync(Path.Combine(folder, "index.json"), index, token);
        return Assert.Single(await new SnapshotStore(new FolderStore(_folder.Path), Address.Zero).ListAsync(token));
    }
}
