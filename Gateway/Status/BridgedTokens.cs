using Cloud.Protocol.Primitives;
using Cloud.Settlement.L1;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Withdrawals;

namespace Cloud.Gateway.Status;

/// <summary>The addresses with which a token crosses. They follow from bytecode that a browser lacks.</summary>
internal sealed class BridgedTokens(IL1Client? l1, Address rollup)
{
    private TokenBridge? _bridge;

    public async Task<object> FindAsync(string text, CancellationToken cancellationToken)
    {
        if (!Address.TryParse(text, null, out Address token))
        {
            return Problems.Invalid("address", "An address is expected: 0x and 40 hex digits.");
        }

        if (l1 is null)
        {
            return Problems.NotReady("This gateway has no L1 to ask.");
        }

        L1Failure? failure = null;
        if (_bridge is null && (await DeployedRollup.ReadAsync(l1, rollup, cancellationToken))
            .TryGet(out DeployedRollup? deployed, out failure))
        {
            _bridge = new TokenBridge(rollup, deployed.Version);
        }

        if (_bridge is not { } bridge || !(await TokenBridgeGuide.DescribeAsync(l1, bridge, token, cancellationToken))
            .TryGet(out BridgedPair? pair, out failure))
        {
            return Problems.NotReady($"L1 does not answer: {failure?.Message}");
        }

        return pair is null
            ? Problems.NotFound($"{token} is no ERC-20 token on L1.")
            : new { pair.OnL1, pair.OnL2, pair.Symbol, pair.Decimals, Bridge = bridge.OnL1, BridgeOnL2 = bridge.OnL2 };
    }
}
