using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Operators;

/// <summary>The external builder's standing and mode.</summary>
internal sealed partial class OperatorEndpoints
{
    private readonly IBuilderBook? _builder = services.GetService<IBuilderBook>();

    private static ProblemDocument NoBuilder => Problems.NotFound("This process was started without --builder.");

    private Task<object> ReadBuilderAsync(HttpContext context) =>
        Task.FromResult(_builder?.Standing ?? (object)NoBuilder);

    private async Task<object> ChangeBuilderAsync(HttpContext context)
    {
        const string Expected = """JSON such as {"mode": "dry-run"}""";
        if (_builder is null)
        {
            return NoBuilder;
        }

        if (!TryParse(await ReadAsync(context), Expected, out ModeRequest? request, out ProblemDocument? refusal))
        {
            return refusal;
        }

        context.Request.RouteValues["id"] = request.Mode;
        return await _builder.TrySetModeAsync(request.Mode)
            ? _builder.Standing
            : Problems.Invalid("mode", "The mode is enabled, dry-run or disabled.");
    }

    internal sealed record ModeRequest(string? Mode);
}
