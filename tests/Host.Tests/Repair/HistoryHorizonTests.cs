using Cloud.Harness;
using Cloud.Silo.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Cloud.Host.Tests.Repair;

/// <summary>A node with a short history, which asks L1 how far it may prune.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
[Collection(nameof(StoppedChain))]
public sealed class HistoryHorizonTests(StoppedChain chain)
{
    private static readonly string ProofOf = Convert.ToHexStringLower(ByName.Rollup("proofOf", 0).Span[..4]);

    private volatile bool _showsProofs = true;

    [Fact]
    public async Task While_L1_does_not_show_its_proofs_an_alarm_says_so_and_afterwards_the_node_prunes_again()
    {
        using HttpClient http = new();
        await using WebApplication proxy = Loopback.CreateServer();
        Uri? l1 = null;
        proxy.Run(context => AnswerAsync(context, http, l1!));
        await proxy.StartAsync(TestContext.Current.CancellationToken);

        await StoppedChain.RunAsync(
            chain.Copy("history-horizon"),
            async host =>
            {
                await StoppedChain.UntilAsync(() => host.Replica.View.Oldest > 0, host);
                Assert.False(IsStalled(host));

                _showsProofs = false;
                await StoppedChain.UntilAsync(() => IsStalled(host), host);
                ulong bound = host.Replica.Disk!.KeepsFrom;

                _showsProofs = true;
                await StoppedChain.UntilAsync(() => !IsStalled(host) && host.Replica.View.Oldest > bound, host);
            },
            OwnStateTests.ShortHistory,
            (target, _) =>
            {
                l1 = target;
                return Task.FromResult(new Uri(proxy.Urls.Single()));
            });
    }

    private static bool IsStalled(RollupHost host) =>
        host.Alarms.Active.Any(static alarm => alarm.Kind.Name == "pruning-stalled");

    private async Task AnswerAsync(HttpContext context, HttpClient http, Uri l1)
    {
        context.Request.EnableBuffering();
        using StreamReader reader = new(context.Request.Body, leaveOpen: true);
        string body = await reader.ReadToEndAsync(context.RequestAborted);
        if (!_showsProofs && body.Contains($"\"0x{ProofOf}", StringComparison.Ordinal))
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return;
        }

        context.Request.Body.Position = 0;
        await Loopback.ForwardAsync(context, http, l1);
    }
}
