using Cloud.Gateway.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Tests.Clients;

/// <summary>
/// Lets every transaction miss a block: one is sealed before it arrives, and it is built in the next. No other block
/// is made, so the speed of the machine does not decide how old a client's quote is.
/// </summary>
internal sealed class MissedBlocks(TestChain chain) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        application => next(application.Use(DelayAsync));

    private async Task DelayAsync(HttpContext context, RequestDelegate next)
    {
        using MemoryStream body = new();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        body.Position = 0;
        context.Request.Body = body;
        if (body.ToArray().AsSpan().IndexOf("eth_sendRawTransaction"u8) >= 0)
        {
            await chain.SealAsync();
            context.Response.OnStarting(() => chain.SealAsync());
        }

        await next(context);
    }
}
