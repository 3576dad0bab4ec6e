using Cloud.Fleet;
using Cloud.Harness;
using Cloud.Testing.L1;
using Cloud.Tests;

namespace Cloud.Host.Tests.Fleet;

[Trait("Category", "EndToEnd")]
public sealed class ConsoleTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("console-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task In_a_browser_a_host_creates_a_rollup_and_its_customer_manages_it()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        string dashboard = Path.Combine(Checkout.Root, "dashboard");
        Assert.SkipUnless(File.Exists(Path.Combine(dashboard, "dist", "console.html")), "the dashboard is not built");
        Assert.SkipUnless(Chromium.IsInstalled, "Chromium is not installed");
        await using LocalL1 l1 =
            await Realistic.StartL1Async(Path.Combine(_folder, "l1"), DateTimeOffset.UtcNow, token);
        await l1.RunAsync(TimeSpan.FromSeconds(1), token);
        await using RollupFleet fleet = await HostApi.StartAsync(Path.Combine(_folder, "rollups"), l1.Address);

        (int code, string output, string errors) = await Command.RunAsync(
            TimeSpan.FromMinutes(8),
            dashboard,
            new Dictionary<string, string?> { ["PRECONF_API_KEY"] = HostApi.Key, ["PRECONF_L1"] = $"{l1.Address}" },
            "node", "--import", "tsx", "tests/gateway/console.ts", $"{fleet.Address}",
            "../artifacts/dashboard/console");

        Assert.True(code == 0, errors + output);
        Assert.Equal(["dairy"], fleet.Names);
    }
}
