using System.Net;
using System.Text;
using System.Text.Json;
using Cloud.Gateway.Tests.Status;
using Cloud.Tenants;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Keys;

/// <summary>Changes with the header Idempotency-Key.</summary>
public sealed class IdempotencyTests
{
    private const string Host = "the-key-of-the-host-with-32-characters";
    private const string Wallet = """{"id":"wallet","scopes":["operator"]}""";

    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    private readonly MemoryTenantStore _store = new(TimeProvider.System);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_repetition_at_another_gateway_gets_the_first_answer_whose_secret_is_not_stored()
    {
        await using StatusChain first = await StartAsync();
        await using StatusChain second = await StartAsync();

        Reply made = await SendAsync(first, "POST keys", "one", Wallet);
        Reply again = await SendAsync(second, "POST keys", "one", Wallet);

        Assert.Equal((HttpStatusCode.OK, false), (made.Status, made.IsReplay));
        Assert.Equal(made with { IsReplay = true }, again);
        Assert.Equal(1, (await SendAsync(first, "GET audit", null)).Json.GetArrayLength());
        string secret = made.Json.GetProperty("secret").GetString()!;
        JsonElement outcome = (await SendAsync(second, "GET requests/one", null)).Json;
        Assert.Equal("answered", outcome.GetProperty("state").GetString());
        Assert.Equal(secret, outcome.GetProperty("answer").GetProperty("secret").GetString());
        TenantRecord record = await ((ITenantStore)_store).ReadAsync(TenantRequests.Part, Token);
        StoredRequest stored = Assert.Single(record.As<TenantRequests>().Entries);
        Assert.Empty(stored.Salt);
        Assert.Equal(-1, stored.Answer.AsSpan().IndexOf("application/json"u8));
        Assert.DoesNotContain(secret, JsonSerializer.Serialize(stored), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_belongs_to_one_request_of_one_API_key()
    {
        await using StatusChain chain = await StartAsync();
        string other = (await SendAsync(chain, "POST keys", "one", Wallet)).Json.GetProperty("secret").GetString()!;

        foreach ((string route, string? body) in
            (ValueTuple<string, string?>[])[("POST keys", """{"id":"b"}"""), ("DELETE keys/wallet", null)])
        {
            Assert.Equal(HttpStatusCode.UnprocessableEntity, (await SendAsync(chain, route, "one", body)).Status);
        }

        Assert.Equal(HttpStatusCode.BadRequest, (await SendAsync(chain, "POST keys", "no key!", Wallet)).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await SendAsync(chain, "GET requests/one", null, null, other)).Status);
        Reply own = await SendAsync(chain, "POST keys", "one", """{"id":"b","scopes":["rpc"]}""", other);
        Assert.Equal((HttpStatusCode.OK, false), (own.Status, own.IsReplay));
        Assert.Equal(3, (await SendAsync(chain, "GET keys", null)).Json.GetArrayLength());
    }

    [Fact]
    public void One_attempt_runs_at_a_time_and_the_one_after_a_crash_has_the_same_salt()
    {
        (Guid dead, Guid next) = (Guid.NewGuid(), Guid.NewGuid());
        TenantRequests state = new BeginRequest(Request("a") with { Salt = [1] }, dead).Apply(new([]), Now).State;
        DateTimeOffset renewed = Now + (TenantRequests.Lease / 2);
        state = new RenewRequest("a", dead).Apply(state, renewed).State;

        BeginRequest repeat = new(Request("a"), next);
        Assert.Same(state, repeat.Apply(state, Now + TenantRequests.Lease).State);
        StoredRequest resumed = Assert.Single(repeat.Apply(state, renewed + TenantRequests.Lease).State.Entries);
        Assert.Equal((next, 1), (resumed.Runner, (int)Assert.Single(resumed.Salt)));
    }

    [Fact]
    public void A_flood_pushes_out_neither_another_keys_request_nor_a_payment_and_all_end_after_a_day()
    {
        TenantRequests state = Answer(new([]), Request("quiet") with { Owner = "other" });
        state = Answer(state, Request("stake") with { IsPinned = true });
        for (int i = 0; i < 300; i++)
        {
            state = Answer(state, Request($"{i}"));
        }

        Assert.InRange(state.Entries.Sum(static entry => entry.CountBytes()), 1, TenantRequests.MaxBytes);
        Assert.Null(state.Find("0"));
        Assert.All((string[])["quiet", "stake", "299"], id => Assert.NotNull(state.Find(id)));
        for (int i = 0; state.CanPin("acme"); i++)
        {
            state = Answer(state, Request($"stake {i}") with { IsPinned = true });
        }

        BeginRequest another = new(Request("another") with { IsPinned = true }, Guid.NewGuid());
        Assert.Equal(TenantRefusal.TooMany, another.Apply(state, Now).Refusal);
        BeginRequest ofOther = another with { Request = another.Request with { Owner = "other" } };
        Assert.NotNull(ofOther.Apply(state, Now).State.Find("another"));
        Assert.Single(another.Apply(state, Now + TenantRequests.MaxAge).State.Entries);

        static TenantRequests Answer(TenantRequests before, StoredRequest request) =>
            new EndRequest(request.Id, default, 200, new byte[8192])
                .Apply(new BeginRequest(request, default).Apply(before, Now).State, Now).State;
    }

    private static StoredRequest Request(string id) => new(id, "acme", "", [], false);

    private static async Task<Reply> SendAsync(
        StatusChain chain, string route, string? once, string? body = null, string key = Host)
    {
        string[] parts = route.Split(' ');
        using HttpRequestMessage request = new(new HttpMethod(parts[0]), $"/operator/v1/{parts[1]}");
        request.Headers.Authorization = new("Bearer", key);
        request.Headers.Add("Idempotency-Key", once is null ? [] : [once]);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await chain.Http.SendAsync(request, Token);
        return new Reply(
            response.StatusCode,
            await response.Content.ReadAsStringAsync(Token),
            response.Headers.Contains("Idempotent-Replayed"));
    }

    private Task<StatusChain> StartAsync() => StatusChain.StartAsync(builder =>
    {
        builder.Services.AddSingleton<ITenantStore>(_store);
        builder.Configuration["Gateway:Keys:OperatorKey"] = Host;
    });

    private sealed record Reply(HttpStatusCode Status, string Body, bool IsReplay)
    {
        public JsonElement Json => JsonElement.Parse(Body);
    }
}
