using System.Collections.Concurrent;
using Cloud.Harness;
using Cloud.Testing.L1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Cloud.Cli.Tests;

/// <summary>A change whose answer does not arrive.</summary>
public sealed class LostAnswerTests
{
    [Theory]
    [InlineData("lost running answered")]
    [InlineData("lost proxy lost")]
    public async Task It_is_repeated_with_one_key_and_without_an_answer_it_may_have_been_done(string script)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        ConcurrentQueue<string> keys = [];
        await using WebApplication host = Loopback.CreateServer();
        host.MapPost("/operator/v1/rollups", context =>
        {
            keys.Enqueue(context.Request.Headers["Idempotency-Key"].ToString());
            string step = script.Split(' ')[keys.Count - 1];
            context.Response.StatusCode = step switch { "running" => 409, "proxy" => 502, _ => 200 };
            context.Response.Headers.RetryAfter = "1";
            return step == "lost" ? Task.Run(context.Abort, token) : context.Response.WriteAsync("{}", token);
        });
        await host.StartAsync(token);
        using GatewayClient client = new(new Uri(host.Urls.First()), null)
        {
            Time = new InstantTime(),
            Patience = TimeSpan.FromHours(1),
        };

        (byte[]? answer, string? refusal) = await client.OperateAsync(HttpMethod.Post, "rollups", [], token);

        Assert.Equal(3, keys.Count);
        string key = Assert.Single(keys.Distinct());
        Assert.Equal(script.EndsWith("answered", StringComparison.Ordinal), answer is not null);
        Assert.Matches($"^$|^no answer; it may have been done .*/operator/v1/requests/{key}$", refusal ?? "");
    }
}
