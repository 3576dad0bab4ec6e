using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Tenants;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Cloud.Gateway.Operators;

/// <summary>Executes a change with an idempotency key once, and gives each repetition the same answer.</summary>
/// <remarks>
/// An attempt that a crash or a status from 500 has ended is executed again. So a route must find what it has done
/// before: by the name in its request, by L1's state, or by deriving what it creates from <see cref="SeedOf"/>.
/// </remarks>
/// <param name="store">Applies a command durably, or throws <see cref="IOException"/>.</param>
/// <param name="time">Paces the renewal of leases.</param>
/// <param name="stopping">Ends a change. A client that hangs up does not, since it can ask for the outcome.</param>
internal sealed partial class IdempotentRequests(
    Func<ITenantCommand<TenantRequests>, Task<TenantReply>> store, TimeProvider time, CancellationToken stopping)
{
    /// <summary>The most bytes of a body, unless a route allows more.</summary>
    public const int UsualBody = 1 << 20;

    private const string Header = "Idempotency-Key";
    private const string ReplayHeader = "Idempotent-Replayed";
    private const int MaxAnswerBytes = TenantRequests.MaxBytes / 4;
    private const int SaltBytes = 16;

    private static readonly ProblemDocument Malformed = Problems.Invalid(
        Header, "An idempotency key has 1 to 128 letters, digits, hyphens and underscores, such as a UUID.");

    private static readonly ProblemDocument Running = new(
        "/problems/in-progress", "In progress", StatusCodes.Status409Conflict,
        "A request with this idempotency key is still being executed. Repeat it to get the answer.",
        RetryAfterMs: 1000);

    private static readonly ProblemDocument Reused = new(
        "/problems/idempotency-key-reused", "Idempotency key reused", StatusCodes.Status422UnprocessableEntity,
        "This idempotency key belongs to another request, so this one was not executed. Use a new key.", Header);

    private static readonly ProblemDocument Full = Problems.RateLimited(
        "Too many payments of the last 24 hours are stored, so this one was not made.", TimeSpan.FromHours(1));

    /// <summary>Secret bytes that every attempt of a request has; null without an idempotency key.</summary>
    public static byte[]? SeedOf(HttpContext context) => context.Features.Get<Seed>()?.Bytes;

    /// <summary>Whether an earlier attempt of a request has ended without an answer.</summary>
    public static bool IsRepeated(HttpContext context) => context.Features.Get<Seed>()?.IsRepeated == true;

    /// <summary>Answers a request whose API key is allowed to make it.</summary>
    /// <param name="context">The request.</param>
    /// <param name="terms">Who asks, and what the route needs.</param>
    /// <param name="change">Makes the change, and returns what writes its answer.</param>
    public async Task AnswerAsync(HttpContext context, Terms terms, Func<Task<RequestDelegate>> change)
    {
        HttpRequest request = context.Request;
        bool isKeyed = !HttpMethods.IsGet(request.Method) && request.Headers.ContainsKey(Header);
        await (isKeyed ? await DecideAsync(context, terms, change) : await change())(context);
    }

    /// <summary>What became of a request: a document, or a problem.</summary>
    public async Task<object> FindAsync(string apiSecret, string key)
    {
        if (!KeyForm().IsMatch(key))
        {
            return Malformed;
        }

        RequestSecrets secrets = new(apiSecret, key);
        TenantReply reply = await store(new RenewRequest(secrets.Id, Guid.Empty));
        if (reply.Record.As<TenantRequests>().Find(secrets.Id) is not { } entry)
        {
            return Problems.NotFound(
                $"No request of this API key with the idempotency key {key} is stored. It has not arrived, or is old.");
        }

        Answer? answer = entry.Answer is null ? null : StatusJson.Read<Answer>(secrets.Decrypt(entry.Answer));
        bool isJson = answer?.ContentType?.Contains("json", StringComparison.Ordinal) == true;
        return new
        {
            State = entry switch
            {
                { Status: not null } => "answered",
                { Runner: null } => "unfinished",
                _ => "running",
            },
            entry.At,
            entry.Status,
            Answer = isJson ? JsonElement.Parse(answer!.Body) : (JsonElement?)null,
        };
    }

    private static RequestDelegate Refuse(ProblemDocument problem) => context => Problems.WriteAsync(context, problem);

    private static RequestDelegate Send(int status, Answer answer, bool isReplay) => context =>
    {
        HttpResponse response = context.Response;
        (response.StatusCode, response.ContentType) = (status, answer.ContentType);
        response.ContentLength = answer.Body.Length;
        response.Headers.Location = answer.Location;
        response.Headers.CacheControl = "no-store";
        response.Headers[ReplayHeader] = isReplay ? "true" : null;
        return response.Body.WriteAsync(answer.Body, context.RequestAborted).AsTask();
    };

    /// <summary>Reads the body into memory, where the route finds it again; null if it is too long.</summary>
    private static async Task<byte[]?> BufferAsync(HttpContext context, int most)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } bound)
        {
            bound.MaxRequestBodySize = null;
        }

        if (context.Request.ContentLength > most || await OperatorEndpoints.ReadAsync(context, most) is not { } body)
        {
            return null;
        }

        context.Request.Body = new MemoryStream(body, writable: false);
        return body;
    }

    private static async Task<Answer> CaptureAsync(HttpContext context, RequestDelegate write)
    {
        HttpResponse response = context.Response;
        Stream network = response.Body;
        using MemoryStream body = new();
        (response.Body, context.RequestAborted) = (body, CancellationToken.None);
        try
        {
            await write(context);
            await response.BodyWriter.FlushAsync();
        }
        finally
        {
            response.Body = network;
        }

        return new Answer(response.ContentType, response.Headers.Location, body.ToArray());
    }

    [GeneratedRegex(@"\A[A-Za-z0-9_-]{1,128}\z")]
    private static partial Regex KeyForm();

    private async Task<RequestDelegate> DecideAsync(
        HttpContext context, Terms terms, Func<Task<RequestDelegate>> change)
    {
        HttpRequest request = context.Request;

        // The IETF's draft of this header has the key in quotes.
        string key = request.Headers[Header].ToString().Trim('"');
        if (!KeyForm().IsMatch(key))
        {
            return Refuse(Malformed);
        }

        if (await BufferAsync(context, terms.MaxBody) is not { } body)
        {
            return Refuse(
                Problems.Invalid("body", $"At most {terms.MaxBody} bytes are allowed.") with { Limit = terms.MaxBody });
        }

        RequestSecrets secrets = new(terms.ApiSecret, key);
        string fingerprint = secrets.FingerprintOf($"{request.Method} {request.Path}{request.QueryString}", body);
        byte[] salt = RandomNumberGenerator.GetBytes(SaltBytes);
        Guid runner = Guid.NewGuid();
        TenantReply reply;
        try
        {
            reply = await store(new BeginRequest(new(secrets.Id, terms.Owner, fingerprint, salt, terms.Pays), runner));
        }
        catch (IOException exception)
        {
            return Refuse(Problems.NotReady($"It was not stored, so it was not executed. {exception.Message}"));
        }

        return (reply.Refusal is null ? reply.Record.As<TenantRequests>().Find(secrets.Id) : null) switch
        {
            null => Refuse(Full),
            var other when other.Fingerprint != fingerprint => Refuse(Reused),
            { Status: { } status, Answer: { } box } =>
                Send(status, StatusJson.Read<Answer>(secrets.Decrypt(box)), isReplay: true),
            { Status: { } status } => Refuse(
                Problems.Pruned($"The request was executed with status {status}. Its answer was too long to keep.")),
            var entry when entry.Runner == runner =>
                await ExecuteAsync(context, secrets, entry, !entry.Salt.SequenceEqual(salt), change),
            _ => Refuse(Running),
        };
    }

    private async Task<RequestDelegate> ExecuteAsync(
        HttpContext context, RequestSecrets secrets, StoredRequest entry, bool isRepeated,
        Func<Task<RequestDelegate>> change)
    {
        CancellationToken aborted = context.RequestAborted;
        context.RequestAborted = stopping;
        context.Features.Set(new Seed(secrets.SeedOf(entry.Salt), isRepeated));
        EndRequest end = new(entry.Id, entry.Runner!.Value, null, null);
        RenewRequest renewal = new(end.Id, end.Runner);
        TimeSpan pace = TenantRequests.Lease / 3;
        await using ITimer timer = time.CreateTimer(state => _ = TryStoreAsync(renewal), null, pace, pace);
        try
        {
            Answer answer = await CaptureAsync(context, await change());
            int status = context.Response.StatusCode;
            if (status < StatusCodes.Status500InternalServerError)
            {
                byte[]? box = answer.Body.Length > MaxAnswerBytes ? null : secrets.Encrypt(StatusJson.Write(answer));
                end = end with { Status = status, Answer = box };
            }

            return Send(status, answer, isReplay: false);
        }
        finally
        {
            context.RequestAborted = aborted;
            await TryStoreAsync(end);
        }
    }

    private async Task TryStoreAsync(ITenantCommand<TenantRequests> command)
    {
        try
        {
            await store(command);
        }
        catch (IOException)
        {
            // The client still gets its answer. The lease ends by itself, as after a crash.
        }
    }

    /// <summary>Who asks, and what the route needs. No record, whose text would have the secret.</summary>
    internal sealed class Terms(string owner, string apiSecret)
    {
        /// <summary>The API key's name.</summary>
        public string Owner => owner;

        public string ApiSecret => apiSecret;

        /// <summary>Whether the route would pay again if its request were forgotten.</summary>
        public bool Pays { get; init; }

        /// <summary>In bytes.</summary>
        public int MaxBody { get; init; } = UsualBody;
    }

    private sealed record Seed(byte[] Bytes, bool IsRepeated);

    private sealed record Answer(string? ContentType, string? Location, byte[] Body);
}
