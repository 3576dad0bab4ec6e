using Cloud.Gateway.Operators;
using Cloud.Gateway.Status;
using Cloud.Tenants;

namespace Cloud.Fleet;

/// <summary>Puts the host's own routes under <see cref="IdempotentRequests"/>. The key is checked first.</summary>
internal sealed class IdempotencyFilter(FleetOptions options, CancellationToken stopping) : IEndpointFilter
{
    private readonly IdempotentRequests _requests =
        new(new RequestFile(options.Folder, TimeProvider.System).ExecuteAsync, TimeProvider.System, stopping);

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        HttpContext http = context.HttpContext;
        if (HttpMethods.IsGet(http.Request.Method))
        {
            return await next(context).ConfigureAwait(false);
        }

        IdempotentRequests.Terms terms = new(ApiKey.ConfiguredId, options.OperatorKey)
        {
            MaxBody = HttpMethods.IsPut(http.Request.Method) ? RollupHandover.MaxLength : IdempotentRequests.UsualBody,
        };
        await _requests.AnswerAsync(
            http, terms, async () => ((IResult)(await next(context).ConfigureAwait(false))!).ExecuteAsync)
            .ConfigureAwait(false);
        return Results.Empty;
    }

    /// <summary>Answers what became of a request.</summary>
    internal async Task<IResult> FindAsync(string id, HttpContext context)
    {
        object document;
        try
        {
            document = await _requests.FindAsync(options.OperatorKey, id).ConfigureAwait(false);
        }
        catch (IOException exception)
        {
            document = Problems.NotReady(exception.Message);
        }

        await OperatorEndpoints.WriteAsync(context, document).ConfigureAwait(false);
        return Results.Empty;
    }
}
