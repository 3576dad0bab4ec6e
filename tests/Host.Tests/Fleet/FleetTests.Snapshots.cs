using System.Text.Json;
using Cloud.Fleet;
using Cloud.Host.Tests.Repair;
using Cloud.Testing;

namespace Cloud.Host.Tests.Fleet;

public sealed partial class FleetTests
{
    private const ulong Ether = 1_000_000_000_000_000_000;

    private static readonly TestAccount EarlyUser = TestAccount.Of(7);

    private string Snapshots => Path.Combine(_folder, "snapshots");

    /// <summary>An idle rollup makes no block, and a snapshot needs a proven one.</summary>
    private async Task SendEarlyTransactionAsync(RollupFleet fleet)
    {
        await UntilAsync(async () => await ChainIdAsync(fleet, "bakery/rpc") == 701);
        await CallAsync(fleet, "", "eth_sendRawTransaction", Transfer(0, EarlyUser).Raw.ToString());
    }

    /// <summary>Writes one snapshot of the running bakery, before the transactions that the move must keep.</summary>
    private async Task SnapshotBakeryAsync(RollupFleet fleet)
    {
        await UntilAsync(async () =>
            (await _http.GetFromJsonAsync<JsonElement>(new Uri(fleet.Address, "bakery/api/v1/tips"), _token))
                .GetProperty("finalized").GetProperty("number").GetUInt64() > 0);

        // Exit code 1 says that the proven block is not on the node's disk yet.
        string data = Path.Combine(_folder, "rollups", "bakery");
        await UntilAsync(async () =>
        {
            (int code, _, string errors) = await RepairTests.CloudAsync(
                _folder, "snapshot", "create", Snapshots, "--data", data, "--l1", _l1.Address.ToString());
            Assert.True(code is 0 or 1, errors);
            return code == 0;
        });
    }
}
