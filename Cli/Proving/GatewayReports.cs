using Cloud.Cli.Funds;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.Settlement.Following;
using Cloud.Settlement.Joining;
using Cloud.Settlement.Proving;

namespace Cloud.Cli.Proving;

/// <summary>Tells gateways how far a prover has followed the chain. L1 shows a prover only once in an epoch.</summary>
/// <param name="terminal">Gets a warning when a gateway begins to fail.</param>
/// <param name="gateways">Their addresses, which may have an API key.</param>
/// <param name="key">The prover's key.</param>
/// <param name="genesis">The rollup.</param>
internal sealed class GatewayReports(
    Terminal terminal, IReadOnlyList<Uri> gateways, IL1Signer key, GenesisConfig genesis) : IDisposable
{
    private const int MaxReplyLength = 4096;

    // Proving waits for the answers, so a gateway that hangs must cost it little.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly HttpJsonRpc[] _gateways =
        [.. gateways.Select(url => new HttpJsonRpc(RpcOf(url), Timeout, MaxReplyLength, terminal.Time))];

    private readonly long[] _failures = new long[gateways.Count];
    private long? _sentAt;

    /// <summary>The same gateways, which also serve the blobs that L1 has pruned.</summary>
    public List<PeerClient> Peers { get; } = [.. gateways.Select(url => new PeerClient(new(url), terminal.Time))];

    /// <summary>Sends a report if one is due. A failure does not concern proving.</summary>
    public async Task StepAsync(Follower follower, CancellationToken token)
    {
        if (_gateways.Length == 0 || (_sentAt is { } sent && terminal.Time.GetElapsedTime(sent) < genesis.Timing.Slot))
        {
            return;
        }

        _sentAt = terminal.Time.GetTimestamp();
        FollowedCheckpoint tip = follower.Tip;
        string text = new SignedReport(
            key.Address,
            genesis.Rollup,
            $"cloud prove {typeof(GatewayReports).Assembly.GetName().Version!.ToString(3)}",
            follower.Progress.L1Block,
            (ulong)terminal.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            tip.LastBlock.Number,
            tip.BlockHash,
            null).AgreementText();
        if (await key.SignAsync(SignedReport.MessageOf(text), token) is SigningOutcome.Signed signed)
        {
            string signature = Hex.Encode(signed.Signature.ToArray());
            string?[] failures = await Task.WhenAll(_gateways.Select(one => SendAsync(one, text, signature, token)));
            foreach ((int index, string? failure) in failures.Index())
            {
                // A node that starts beside this prover refuses the first few.
                if ((_failures[index] = failure is null ? 0 : _failures[index] + 1) == 5)
                {
                    terminal.Warn($"a gateway takes no report, and proving goes on: {failure}");
                }
            }
        }
    }

    public void Dispose()
    {
        Array.ForEach(_gateways, static gateway => gateway.Dispose());
        Peers.ForEach(static peer => peer.Dispose());
    }

    private static Uri RpcOf(Uri url) =>
        new(TypedUrl.Gateway(url), TypedUrl.KeyIn(url) is { } apiKey ? $"rpc/{Uri.EscapeDataString(apiKey)}" : "rpc");

    private static async Task<string?> SendAsync(
        HttpJsonRpc gateway, string text, string signature, CancellationToken token)
    {
        try
        {
            _ = await gateway.CallAsync("preconf_submitProverReport", [text, signature], token);
            return null;
        }
        catch (L1Exception refused)
        {
            return Chain.AboutL2(refused.Message).Replace("--url", "--gateway", StringComparison.Ordinal);
        }
    }
}
