using System.Collections.Concurrent;
using Cloud.Harness;
using Cloud.Testing.L1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Cloud.Cli.Tests;

/// <summary>A change whose answer does not arrive.</summary>
public sealed class LostAnswerTests
{
    [Fact]
    public async Task It_is_repeated_with_one_key_until_it_is_answered()
    {
        (byte[]? answer, string? refusal, _) = await OperateAsync("lost", "running", "answered");

        Assert.Equal("{}"u8.ToArray(), answer);
        Assert.Null(refusal);
    }

    [Fact]
    public async Task Without_an_answer_it_may_have_been_done_and_its_key_is_named()
    {
        (byte[]? answer, string? refusal, string key) = await OperateAsync("lost", "proxy", "lost");

        Assert.Null(answer);
        Assert.Matches($"^no answer; it may have been done .*/operator/v1/requests/{key}$", refusal);
    }

    /// <summary>Sends a change to a host that treats each attempt as a step says. All must have one key.</summary>
    private static async Task<(byte[]? Answer, string? Refusal, string Key)> OperateAsync(params string[] steps)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        ConcurrentQueue<string> keys = [];
        await using WebApplication host = Loopback.CreateServer();
        host.MapPost("/operator/v1/rollups", context =>
        {
            keys.Enqueue(context.Request.Headers["Idempotency-Key"].ToString());
            string step = steps[keys.Count - 1];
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

        Assert.Equal(steps.Length, keys.Count);
        return (answer, refusal, Assert.Single(keys.Distinct()));
    }
}
