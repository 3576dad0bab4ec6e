using System.Text;
using System.Text.Json;
using Cloud.Builder;
using Cloud.Execution.Ordering;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Cloud.Host.Tests.Builders;

/// <summary>What a builder sends must not stop the host or fill its memory.</summary>
public sealed class BuilderAnswerTests
{
    [Fact]
    public async Task An_answer_is_read_whatever_charset_it_names()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        WebApplicationBuilder setup = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        setup.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using WebApplication server = setup.Build();
        server.Run(context =>
        {
            context.Response.ContentType = "application/json; charset=utf-7";
            return context.Response.WriteAsync("""{"result":"0x7"}""", token);
        });
        await server.StartAsync(token);
        using EngineClient engine = new(
            new BuilderSettings { Url = server.Urls.Single() }, new EngineSecret(new byte[32], TimeProvider.System));

        // A call has 2 s, which the first one can miss on a busy machine.
        JsonElement? reply = null;
        for (int left = 10; reply is null; left--)
        {
            try
            {
                reply = await engine.CallAsync("eth_chainId", [], token);
            }
            catch (OperationCanceledException) when (left > 0)
            {
                token.ThrowIfCancellationRequested();
            }
        }

        Assert.Equal("0x7", reply.Value.GetProperty("result").GetString());
    }

    [Fact]
    public void An_exception_that_nobody_expects_is_a_malformed_answer() =>
        Assert.Equal(BuilderFaultKind.Malformed, EngineClient.Blame(new NotSupportedException()).Kind);

    [Fact]
    public void Frames_are_bounded_in_bytes_and_in_transactions()
    {
        WaitingFrames frames = new();
        for (int index = 0; index < 3; index++)
        {
            frames.Add(Frame(index, 1, padding: 7 << 20));
        }

        Assert.Equal(2, frames.Reader.Count);
        Assert.True(frames.Reader.TryRead(out BuilderFrame? oldest));
        Assert.Equal(1UL, oldest.Index);
        frames.Add(Frame(3, EngineJson.MaxFrameTransactions, padding: 7 << 20));
        Assert.Equal(2, frames.Reader.Count);
        Assert.Throws<FormatException>(() => frames.Add(Frame(4, EngineJson.MaxFrameTransactions + 1, padding: 0)));
    }

    private static byte[] Frame(int index, int count, int padding) => Encoding.UTF8.GetBytes(
        JsonSerializer.Serialize(
            new { payload_id = "0x1", index, diff = new { transactions = Enumerable.Repeat("0x00", count) } })
        + new string(' ', padding));
}
