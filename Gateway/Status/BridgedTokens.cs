using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Rollups;
using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Status;

/// <summary>The addresses with which a token crosses. They follow from bytecode that a browser lacks.</summary>
/// <remarks>
/// The caller reads the token, and the gateway only the contract version, once. Any shared allowance of L1 requests
/// for addresses that strangers choose could be used up by them.
/// </remarks>
internal sealed class BridgedTokens(IL1Client? l1, Address rollup, TimeProvider time)
{
    private const int MaxAnswerBytes = 1024;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Task<DeployedRollup>? _reading;
    private long _begunAt;
    private TokenBridge? _bridge;

    public async Task<object> FindAsync(string text, IQueryCollection query, CancellationToken cancellationToken)
    {
        if (!Address.TryParse(text, null, out Address token))
        {
            return Problems.Invalid("address", "An address is expected: 0x and 40 hex digits.");
        }

        if (l1 is null)
        {
            return Problems.NotReady("This gateway has no L1 to ask.");
        }

        List<Bytes> answers = [];
        foreach (string getter in (string[])["name", "symbol", "decimals"])
        {
            if (query[getter] is not [{ } hex] || !Hex.TryDecode(hex, out byte[] data) || data.Length > MaxAnswerBytes)
            {
                return Problems.Invalid(
                    getter, $"What the token's {getter}() returns is expected: 0x and up to {MaxAnswerBytes} bytes.");
            }

            answers.Add(data);
        }

        DeployedRollup deployed;
        try
        {
            deployed = await ReadRollupAsync(l1).WaitAsync(cancellationToken);
        }
        catch (L1Exception exception)
        {
            return Problems.NotReady($"L1 does not answer: {exception.Message}");
        }

        TokenBridge bridge = _bridge ??= new TokenBridge(rollup, deployed.Contract);
        BridgedPair pair = TokenBridgeGuide.PairOf(bridge, token, answers[0], answers[1], answers[2]);
        return new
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

    private Task<DeployedRollup> ReadRollupAsync(IL1Client chain)
    {
        lock (_gate)
        {
            if (_reading is null
                || (_bridge is null && _reading.IsCompleted && time.GetElapsedTime(_begunAt) >= RetryPause))
            {
                _begunAt = time.GetTimestamp();
                _reading = DeployedRollup.ReadAsync(chain, rollup, CancellationToken.None);
            }

            return _reading;
        }
    }
}
