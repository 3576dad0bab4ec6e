using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Http;

/// <summary>Hands the body of an answer to the network.</summary>
internal static class AnswerWriter
{
    // The transport copies what the client has not taken, so a long body goes in slices.
    private const int Slice = 64 << 10;

    /// <summary>The time in which a client must read a long answer: 4.5 Mbit/s for the longest one.</summary>
    public static TimeSpan Deadline { get; } = TimeSpan.FromSeconds(60);

    /// <summary>Writes the body. The connection of a client that has not read it in time is closed.</summary>
    public static async ValueTask WriteAsync(HttpContext context, ReadOnlyMemory<byte> body, TimeProvider time)
    {
        context.Response.ContentLength = body.Length;
        using CancellationTokenSource? deadline = body.Length > Slice ? new(Deadline, time) : null;
        using CancellationTokenRegistration? closing = deadline?.Token.Register(context.Abort);
        for (int at = 0; at < body.Length && !context.RequestAborted.IsCancellationRequested; at += Slice)
        {
            await context.Response.BodyWriter
                .WriteAsync(body[at..Math.Min(body.Length, at + Slice)], context.RequestAborted)
                .ConfigureAwait(false);
        }
    }
}
