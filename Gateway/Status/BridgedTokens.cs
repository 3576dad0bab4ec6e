using Cloud.Protocol.Primitives;
using Cloud.Settlement.L1;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Withdrawals;

namespace Cloud.Gateway.Status;

/// <summary>The addresses with which a token crosses. They follow from bytecode that a browser lacks.</summary>
/// <remarks>Anybody may ask for any address, so requests share a reading of L1, and only so many begin.</remarks>
internal sealed class BridgedTokens(IL1Client? l1, Address rollup, TimeProvider time)
{
    private const int MaxReadings = 16;
    private const int MaxPerClient = 4;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly List<Reading> _readings = [];
    private TokenBridge? _bridge;

    public async Task<object> FindAsync(string text, string client, CancellationToken cancellationToken)
    {
        if (!Address.TryParse(text, null, out Address token))
        {
            return Problems.Invalid("address", "An address is expected: 0x and 40 hex digits.");
        }

        if (l1 is null)
        {
            return Problems.NotReady("This gateway has no L1 to ask.");
        }

        Reading? reading;
        lock (_gate)
        {
            _readings.RemoveAll(one => one.Answer.IsCompleted && time.GetElapsedTime(one.BegunAt) >= Lifetime);
            reading = _readings.Find(one => one.Token == token);
            if (reading is null && _readings.Count < MaxReadings
                && _readings.Count(one => one.Client == client) < MaxPerClient)
            {
                _readings.Add(reading = new(token, client, time.GetTimestamp(), ReadAsync(l1, token)));
            }
        }

        return reading is null
            ? Problems.RateLimited("Too many different tokens were asked for. Try again shortly.", Lifetime)
            : await reading.Answer.WaitAsync(cancellationToken);
    }

    private async Task<object> ReadAsync(IL1Client chain, Address token)
    {
        L1Failure? failure = null;
        if (_bridge is null && (await DeployedRollup.ReadAsync(chain, rollup, CancellationToken.None))
            .TryGet(out DeployedRollup? deployed, out failure))
        {
            _bridge = new TokenBridge(rollup, deployed.Version);
        }

        if (_bridge is not { } bridge
            || !(await TokenBridgeGuide.DescribeAsync(chain, bridge, token, CancellationToken.None))
                .TryGet(out BridgedPair? pair, out failure))
        {
            return Problems.NotReady($"L1 does not answer: {failure?.Message}");
        }

        return pair is null ? Problems.NotFound($"{token} is no ERC-20 token on L1.") : new
        {
            pair.OnL1,
            pair.OnL2,
            pair.Symbol,
            pair.Decimals,
            Bridge = bridge.OnL1,
            BridgeOnL2 = bridge.OnL2,
            Creation = new
            {
                TokenBridge.Deployer,
                Bridge = bridge.CreationOnL1.ToString(),
                BridgeOnL2 = bridge.CreationOnL2.ToString(),
                Token = TokenBridge.CreateToken(pair.OnL1, pair.Name, pair.Symbol, pair.Decimals).ToString(),
            },
        };
    }

    private sealed record Reading(Address Token, string Client, long BegunAt, Task<object> Answer);
}
