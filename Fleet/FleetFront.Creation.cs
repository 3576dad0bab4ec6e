using System.Text.Json;
using Cloud.Deployment.Descriptions;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;

namespace Cloud.Fleet;

/// <summary>The routes that create and join rollups with the host's ETH.</summary>
internal sealed partial class FleetFront
{
    private const int MaxCreationBody = 1 << 20;
    private static readonly TimeSpan CreationPoll = TimeSpan.FromMilliseconds(100);

    private Task<IResult> CreateAsync(HttpRequest request, bool? wait) =>
        WithBodyAsync(request, ReadCreationAsync, async body =>
        {
            CancellationToken aborted = request.HttpContext.RequestAborted;
            FleetChange change = RefuseOwnName(body!.Name, request)
                ?? await _fleet.CreateAsync(body with { Mark = RequestMarks.Of(request) }, aborted)
                    .ConfigureAwait(false);
            return await AnswerAsync(change, request, wait, aborted).ConfigureAwait(false);
        });

    private Task<IResult> AddGuestAsync(string name, HttpRequest request, bool? wait, bool joins) =>
        WithBodyAsync<GuestRequest>(request, async body =>
        {
            CancellationToken aborted = request.HttpContext.RequestAborted;
            body = (body ?? new()) with { Mark = RequestMarks.Of(request) };
            FleetChange change = RefuseOwnName(name, request)
                ?? await _fleet.AddGuestAsync(name, body, joins, aborted).ConfigureAwait(false);
            return await AnswerAsync(change, request, wait, aborted).ConfigureAwait(false);
        });

    private Task<IResult> SetBuilderAsync(string name, HttpRequest request) =>
        WithBodyAsync<BuilderRequest>(request, body =>
            ShowAsync(_fleet.SetBuilderAsync(name, body ?? new(""), request.HttpContext.RequestAborted), request));

    private static async ValueTask<CreationRequest?> ReadCreationAsync(Stream body, CancellationToken aborted)
    {
        using StreamReader text = new(body, leaveOpen: true);
        return new(DescriptionReader.Read(await text.ReadToEndAsync(aborted).ConfigureAwait(false)));
    }

    private Task<IResult> WithBodyAsync<T>(HttpRequest request, Func<T?, Task<IResult>> answer) => WithBodyAsync(
        request, static (body, token) => JsonSerializer.DeserializeAsync<T>(body, CreationRequest.Json, token), answer);

    private async Task<IResult> WithBodyAsync<T>(
        HttpRequest request, Func<Stream, CancellationToken, ValueTask<T?>> read, Func<T?, Task<IResult>> answer)
    {
        CancellationToken aborted = request.HttpContext.RequestAborted;
        T? body;
        try
        {
            LimitBody(request, MaxCreationBody);
            body = await read(request.Body, aborted).ConfigureAwait(false);
        }
        catch (BadHttpRequestException error) when (error.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            return ResultOf(new FleetChange.Invalid("body", $"The body has more than {MaxCreationBody} bytes."));
        }
        catch (DescriptionException broken)
        {
            string line = broken.Line > 1 ? $"Line {broken.Line}: " : "";
            return ResultOf(new FleetChange.Invalid(broken.Field, line + broken.Message));
        }
        catch (JsonException error)
        {
            return ResultOf(new FleetChange.Invalid("body", FaultOf<T>(error)));
        }

        return await answer(body).ConfigureAwait(false);
    }

    /// <summary>Waits until a new node runs, and adds its first key.</summary>
    private async Task<IResult> AnswerAsync(
        FleetChange change, HttpRequest request, bool? wait, CancellationToken aborted)
    {
        if (change is not FleetChange.Done { Name: var name })
        {
            return ResultOf(change);
        }

        RollupDocument? document = await RollupDocument.FindAsync(_fleet, name, request).ConfigureAwait(false);
        RollupDocument? accepted = document;
        string[] seats = await _fleet.WarnOfSeatsAsync(name, aborted).ConfigureAwait(false);
        while (wait != false && document is { Reason: null, State: not RollupDocument.Running })
        {
            await Task.Delay(CreationPoll, aborted).ConfigureAwait(false);
            document = await RollupDocument.FindAsync(_fleet, name, request).ConfigureAwait(false);
        }

        if (document is null)
        {
            return ResultOf(new FleetChange.Refused($"The creation of {name} was cancelled.", "Create it again."));
        }

        document = document with { Warnings = [.. seats, .. accepted!.Warnings.Union(document.Warnings)] };
        if (document.State == RollupDocument.Running)
        {
            document = await AddFirstKeyAsync(document, request, aborted).ConfigureAwait(false);
        }

        IHeaderDictionary headers = request.HttpContext.Response.Headers;
        headers.CacheControl = "no-store";
        headers.Location = $"/operator/v1/rollups/{name}";
        return Results.Json(
            document, statusCode: document.Key is null ? StatusCodes.Status202Accepted : StatusCodes.Status201Created);
    }

    /// <summary>At cloud.example.org, a rollup named cloud would get every request.</summary>
    private static FleetChange.Refused? RefuseOwnName(string? name, HttpRequest request) =>
        name is not null && request.Host.Host.StartsWith($"{name}.", StringComparison.OrdinalIgnoreCase)
            ? new($"The host name {request.Host.Host} would lead to this rollup.", "Choose another name.")
            : null;

    private static string FaultOf<T>(JsonException error)
    {
        IEnumerable<string> fields = typeof(T).GetProperties()
            .Select(property => JsonNamingPolicy.CamelCase.ConvertName(property.Name));
        return $"The body is malformed at {error.Path ?? "$"}: the JSON is broken, or the field is unknown, "
            + $"repeated or of another type. The fields are {string.Join(", ", fields)}.";
    }

    /// <summary>Asks the rollup for a customer's key, which cannot spend the host's ETH.</summary>
    private async Task<RollupDocument> AddFirstKeyAsync(
        RollupDocument document, HttpRequest request, CancellationToken aborted)
    {
        string failure = "the rollup has stopped";
        if (_fleet.Find(document.Name)?.Address is { } address)
        {
            using HttpRequestMessage ask = new(HttpMethod.Post, new Uri(address, "operator/v1/keys"));
            ask.Headers.TryAddWithoutValidation("Authorization", request.Headers.Authorization.ToString());
            ask.Headers.Add("Idempotency-Key", RequestMarks.Of(request) is { } mark ? [mark] : []);
            ask.Content = JsonContent.Create(new { id = "admin", scopes = (string[])["operator"], maxEther = 0 });
            try
            {
                using HttpResponseMessage answer = await _client.SendAsync(ask, aborted).ConfigureAwait(false);
                string text = await answer.Content.ReadAsStringAsync(aborted).ConfigureAwait(false);
                if (answer.IsSuccessStatusCode)
                {
                    return document with { Key = JsonElement.Parse(text) };
                }

                failure = $"status {(int)answer.StatusCode} {text}";
            }
            catch (HttpRequestException exception)
            {
                failure = exception.Message;
            }
        }

        return document with { Reason = $"Its first key was not made ({failure}). Create one with POST keys." };
    }

    private async Task<IResult> CancelAsync(string name, HttpRequest request, CancellationToken aborted)
    {
        FleetChange change = await _fleet.CancelAsync(name, RequestMarks.Of(request), aborted).ConfigureAwait(false);
        return change is FleetChange.Done ? Results.Json(new { name, cancelled = true }) : ResultOf(change);
    }

    private async Task<IResult> ReadPayerAsync(CancellationToken aborted)
    {
        try
        {
            UInt256 balance = await _fleet.ReadPayerBalanceAsync(aborted).ConfigureAwait(false);
            return Results.Json(new { address = _fleet.Payer.ToString(), balanceWei = balance.ToString() });
        }
        catch (L1Exception exception)
        {
            return ResultOf(new FleetChange.Unavailable(exception.Message));
        }
    }
}
