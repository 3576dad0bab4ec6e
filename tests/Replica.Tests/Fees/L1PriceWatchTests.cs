using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Fees;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Tests.Node;

namespace Cloud.Replica.Tests.Fees;

public sealed class L1PriceWatchTests
{
    private const ulong Gwei = 1_000_000_000;
    private const ulong UpdateFraction = 11_684_671;

    private readonly Endpoint _endpoint = new();
    private readonly FeePolicy _policy = new();
    private readonly AlarmRegistry _alarms = new(new ManualTime(NodeRollup.Start));
    private readonly L1PriceWatch _watch;
    private ulong _number;

    public L1PriceWatchTests() =>
        _watch = new L1PriceWatch(new L1Client(_endpoint), _policy, _alarms, TimeSpan.FromSeconds(12));

    [Fact]
    public async Task Prices_come_from_the_headers_with_one_request_in_32_blocks()
    {
        await ObserveAsync(32, Gwei, excess: 10 * UpdateFraction);

        // e^10, since EIP-7918 holds the excess while blobs are that cheap.
        Assert.Equal(new L1Prices(Gwei, 22_026), _policy.Prices);
        Assert.Equal(1, _endpoint.Requests);
        Assert.Empty(_alarms.Active);
    }

    [Theory]
    [InlineData(ulong.MaxValue, 0)]
    [InlineData(Gwei, ulong.MaxValue / 2)]
    public async Task Absurd_prices_raise_an_alarm_that_ends_with_them(ulong baseFee, ulong excess)
    {
        await ObserveAsync(3, baseFee, excess);
        Assert.Equal("l1-prices-above-max-floor", Assert.Single(_alarms.Active).Kind.Name);
        Assert.Equal(FeeTerms.Default.MaxFloor, FeeTerms.Default.FloorAt(_policy.Prices!.Value));

        await ObserveAsync(3, Gwei, 0);
        Assert.Empty(_alarms.Active);
    }

    [Fact]
    public async Task An_endpoint_that_names_no_blob_price_gives_the_reserve_price()
    {
        _endpoint.IsDown = true;
        await ObserveAsync(1, 16 * Gwei, 0);

        Assert.Equal(new L1Prices(16 * Gwei, Gwei), _policy.Prices);
    }

    private async Task ObserveAsync(int blocks, UInt256 baseFee, ulong excess)
    {
        for (int i = 0; i < blocks; i++, _number++)
        {
            L1Block head = new(_number, NodeRollup.Digest($"{_number}"), default, 0, baseFee, 60_000_000, 0, excess);
            await _watch.ObserveAsync(head, TestContext.Current.CancellationToken);
        }
    }

    private sealed class Endpoint : IJsonRpc
    {
        public int Requests { get; private set; }

        public bool IsDown { get; set; }

        string IJsonRpc.Endpoint => "l1";

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default)
        {
            Requests++;
            var blobSchedule = new { baseFeeUpdateFraction = UpdateFraction, max = 21, target = 14 };
            return Task.FromResult<JsonElement>(IsDown || method != "eth_config"
                ? throw new L1Exception(new L1Failure.Unreachable("l1", "down"))
                : JsonSerializer.SerializeToElement(new { current = new { activationTime = 0, blobSchedule } }));
        }
    }
}
