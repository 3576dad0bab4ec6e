using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Cloud.Gateway.Http;

/// <summary>Answers HEAD wherever GET works, as monitors expect. The server leaves the body out.</summary>
public static class HeadRequests
{
    private static readonly object IsHead = new();

    /// <summary>Adds routing that takes HEAD to the endpoints of GET.</summary>
    /// <param name="application">The host.</param>
    public static void UseRoutingWithHead(this WebApplication application)
    {
        application.Use(static next => context =>
        {
            if (HttpMethods.IsHead(context.Request.Method))
            {
                context.Items[IsHead] = IsHead;
                context.Request.Method = HttpMethods.Get;
            }

            return next(context);
        });
        application.UseRouting();
        application.Use(static next => context =>
        {
            if (HttpMethods.IsGet(context.Request.Method) && context.Items.ContainsKey(IsHead))
            {
                context.Request.Method = HttpMethods.Head;
            }

            return next(context);
        });
    }
}
