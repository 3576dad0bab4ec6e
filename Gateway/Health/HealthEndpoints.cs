using Cloud.Duties;
using Cloud.Gateway.Status;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cloud.Gateway.Health;

/// <summary>The endpoints by which a platform decides whether to keep the process and whether to send it users.</summary>
public static class HealthEndpoints
{
    /// <summary>Checks with this tag decide readiness.</summary>
    public const string ReadyTag = "ready";

    /// <summary>Paths that probes ask by habit, for whether the process answers.</summary>
    private static readonly string[] Live = ["/health/live", "/livez"];

    /// <summary>Paths that probes ask by habit, for whether users can be sent here.</summary>
    private static readonly string[] Ready = ["/health/ready", "/health", "/healthz", "/readyz"];

    /// <summary>Maps <c>/health/live</c> (200 as long as the process answers) and <c>/health/ready</c> (200, or 503 with the reasons), each under its usual other names too.</summary>
    /// <param name="endpoints">The application.</param>
    /// <returns>The same application.</returns>
    public static IEndpointRouteBuilder MapHealth(this IEndpointRouteBuilder endpoints)
    {
        foreach (string path in Live)
        {
            endpoints.MapHealthChecks(path, new HealthCheckOptions { Predicate = _ => false, ResponseWriter = WriteAsync });
        }

        foreach (string path in Ready)
        {
            endpoints.MapHealthChecks(path, new HealthCheckOptions { Predicate = check => check.Tags.Contains(ReadyTag), ResponseWriter = WriteAsync });
        }

        return endpoints;
    }

    /// <summary>Answers any request to a process that has no gateway yet: it lives, and is not ready.</summary>
    internal static Task AnswerWhileStartingAsync(HttpContext context)
    {
        // The step of the start is not named, because it can have a path, and health needs no key.
        const string Starting = "The node is starting. Its log says what it does or waits for.";
        Dictionary<string, HealthReportEntry> checks = [];
        if (Ready.Contains(context.Request.Path.Value))
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            checks["starting"] = new(HealthStatus.Unhealthy, Starting, default, null, null);
        }
        else if (!Live.Contains(context.Request.Path.Value))
        {
            return Problems.WriteAsync(context, Problems.NotReady(Starting));
        }

        return WriteAsync(context, new HealthReport(checks, default));
    }

    private static Task WriteAsync(HttpContext context, HealthReport report) => context.Response.WriteAsJsonAsync(
        new
        {
            status = report.Status switch
            {
                HealthStatus.Healthy => "ok",
                HealthStatus.Degraded => "degraded",
                _ => "unavailable",
            },
            reasons = report.Entries
                .Where(entry => entry.Value.Status != HealthStatus.Healthy)
                .SelectMany(entry => ReasonsOf(entry.Key, entry.Value)),
        },
        context.RequestAborted);

    private static IEnumerable<object> ReasonsOf(string check, HealthReportEntry entry) =>
        AlarmHealthCheck.AlarmsIn(entry.Data) is { IsEmpty: false } alarms
            ? alarms.Select(object (alarm) =>
                new { check = alarm.Kind.Name, reason = alarm.Cause, remedy = alarm.Remedy })
            : [new { check, reason = ReasonOf(entry.Description, entry.Exception) }];

    /// <summary>A check that throws gets the exception's text as its description, and health needs no key.</summary>
    private static string ReasonOf(string? description, Exception? exception) =>
        exception is null ? description ?? "failed" : $"The check failed: {PublicCause.Of(exception)}.";
}
