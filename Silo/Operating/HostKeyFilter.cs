using System.Security.Cryptography;
using System.Text;
using Cloud.Gateway.Http;
using Cloud.Gateway.Keys;
using Microsoft.AspNetCore.Http;

namespace Cloud.Silo.Operating;

/// <summary>Admits only the host's key, where a process has no gateway that knows others.</summary>
/// <param name="key">The key; one that is shorter than <see cref="KeyOptions.LeastSecret"/> admits nobody.</param>
internal sealed class HostKeyFilter(string key) : IEndpointFilter
{
    private static readonly string Refusal = "Send the operator's key of this process: Authorization: Bearer KEY. "
        + $"Gateway:Keys:OperatorKey must have at least {KeyOptions.LeastSecret} characters.";

    public ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        Admits(context.HttpContext)
            ? next(context)
            : new(Results.Problem(Refusal, statusCode: StatusCodes.Status401Unauthorized));

    internal bool Admits(HttpContext context)
    {
        string[] shown = AuthorizationHeader.Parse(context.Request.Headers.Authorization.ToString())?.Keys ?? [];
        return key.Length >= KeyOptions.LeastSecret
            && shown.Any(text => CryptographicOperations.FixedTimeEquals(HashOf(text), HashOf(key)));
    }

    private static byte[] HashOf(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
