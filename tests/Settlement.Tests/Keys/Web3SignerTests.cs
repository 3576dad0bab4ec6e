using System.Net;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Keys;

public sealed class Web3SignerTests
{
    private static readonly byte[] Key = TestRollup.Key("remote");
    private static readonly byte[] Message = [0xab, 9];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_key_is_found_by_its_address_and_signs_the_message_itself_and_not_its_hash()
    {
        string? path = null;
        string? body = null;
        SigningOutcome outcome = await AskAsync(request =>
        {
            path = request.RequestUri!.AbsolutePath;
            body = request.Content!.ReadAsStringAsync(Cancel).GetAwaiter().GetResult();
            return Reply(HttpStatusCode.OK, Signed(Key));
        });
        Assert.True(Secp256k1.TryRecover(Keccak256.Hash(Message), Assert.IsType<SigningOutcome.Signed>(outcome).Signature, out Address signer));
        Assert.Equal(Anvil.AddressOf(Key), signer);

        // Under the path that a proxy gives it, by the public key: it knows no addresses.
        Assert.Equal($"/base/api/v1/eth1/sign/{PublicKey(Key)}", path);
        using JsonDocument json = JsonDocument.Parse(body!);
        Assert.Equal("0xab09", json.RootElement.GetProperty("data").GetString());
    }

    [Fact]
    public async Task A_user_and_a_password_in_its_url_are_sent_and_stand_in_no_message()
    {
        string? sent = null;
        using HttpClient http = new(new Handler(request =>
        {
            sent = $"{request.Headers.Authorization}";
            return Reply(HttpStatusCode.Unauthorized, "");
        }));
        Web3Signer signer =
            new(http, new("http://me:red%40kite@signer"), "Signer", TimeSpan.FromMinutes(1), TimeProvider.System);
        SigningOutcome.Failed? fault = await signer.FindFaultAsync([], Cancel);
        Assert.Equal($"Basic {Convert.ToBase64String("me:red@kite"u8)}", sent);
        Assert.DoesNotContain("kite", fault!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_no_signature_of_the_key_is_refused_with_setting_and_remedy()
    {
        (Func<HttpRequestMessage, HttpResponseMessage> Server, string Reason, bool Transient)[] cases =
        [
            (_ => Reply(HttpStatusCode.OK, Signed(TestRollup.Key("other"))), "instead of", false),
            (_ => Reply(HttpStatusCode.OK, "0x1234"), "no signature", false),
            (_ => Reply(HttpStatusCode.OK, "hello"), "no signature", false),
            (_ => Reply(HttpStatusCode.NotFound, ""), "has no key for", false),
            (_ => Reply(HttpStatusCode.PreconditionFailed, ""), "slashing protection", false),
            (_ => Reply(HttpStatusCode.Unauthorized, ""), "does not let", false),
            (_ => Reply(HttpStatusCode.Forbidden, ""), "--http-host-allowlist", false),
            (_ => Reply(HttpStatusCode.InternalServerError, ""), "500", true),
            (_ => throw new HttpRequestException("refused"), "cannot be reached", true),
            (_ => throw new OperationCanceledException(), "did not answer within 5 s", true),
        ];
        foreach ((Func<HttpRequestMessage, HttpResponseMessage> server, string reason, bool transient) in cases)
        {
            SigningOutcome.Failed failed = Assert.IsType<SigningOutcome.Failed>(await AskAsync(server));
            Assert.Contains(reason, failed.Message, StringComparison.Ordinal);
            Assert.Contains("signer:9000 (Silo:Keys:Signer)", failed.Message, StringComparison.Ordinal);
            Assert.Equal(transient, failed.IsTransient);
        }
    }

    [Theory]
    [InlineData("[]", "has no key for")]
    [InlineData("<html>", "does not answer like Web3Signer")]
    public async Task A_signer_without_the_key_is_told_before_anything_is_signed(string keys, string reason)
    {
        using HttpClient http = new(new Handler(_ => Reply(HttpStatusCode.OK, keys)));
        SigningOutcome.Failed? fault = await Open(http).FindFaultAsync([Anvil.AddressOf(Key)], Cancel);
        Assert.Contains(reason, fault!.Message, StringComparison.Ordinal);
        Assert.False(fault.IsTransient);
    }

    private static string Signed(byte[] key) => Hex.Encode(Secp256k1.Sign(key, Keccak256.Hash(Message)).ToArray());

    private static string PublicKey(byte[] key)
    {
        byte[] found = new byte[Secp256k1.PublicKeyLength];
        Assert.True(Secp256k1.TryGetPublicKey(key, found));
        return Hex.Encode(found);
    }

    private static HttpResponseMessage Reply(HttpStatusCode status, string body) => new(status) { Content = new StringContent(body) };

    private static Web3Signer Open(HttpClient http) => new(http, new Uri("http://signer:9000/base"), "Silo:Keys:Signer", TimeSpan.FromSeconds(5), TimeProvider.System);

    private static async Task<SigningOutcome> AskAsync(Func<HttpRequestMessage, HttpResponseMessage> server)
    {
        using HttpClient http = new(new Handler(request => request.Method == HttpMethod.Get ? Reply(HttpStatusCode.OK, $"[\"{PublicKey(Key)}\"]") : server(request)));
        return await Open(http).KeyOf(Anvil.AddressOf(Key)).SignAsync(Message, Cancel);
    }

    private sealed class Handler(Func<HttpRequestMessage, HttpResponseMessage> answer) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) => Task.FromResult(answer(request));
    }
}
