using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Cloud.Harness;

/// <summary>Answers as Web3Signer does for keys of Ethereum accounts: by public key, and with the signature of a message's hash as text.</summary>
internal sealed class SignerServer : IAsyncDisposable
{
    private readonly WebApplication _application;
    private int _signatures;

    private SignerServer(WebApplication application) => _application = application;

    /// <summary>Where it listens.</summary>
    internal string Address => _application.Urls.First();

    /// <summary>How many it has given.</summary>
    internal int Signatures => _signatures;

    /// <summary>The key for which it answers that its slashing protection forbids a signature; null for none.</summary>
    internal byte[]? Protected { get; set; }

    /// <summary>While true it answers as a load balancer without a signer behind it.</summary>
    internal bool IsAway { get; set; }

    internal static Task<SignerServer> StartAsync(params byte[][] keys) => StartAsync(tls: null, keys);

    internal static async Task<SignerServer> StartAsync(Action<HttpsConnectionAdapterOptions>? tls, params byte[][] keys)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => kestrel.ConfigureHttpsDefaults(https => tls?.Invoke(https)));
        WebApplication application = builder.Build();
        application.Urls.Add($"{(tls is null ? "http" : "https")}://127.0.0.1:0");
        SignerServer server = new(application);
        Dictionary<string, byte[]> byPublicKey = keys.ToDictionary(PublicKeyOf, StringComparer.OrdinalIgnoreCase);
        application.Use((context, next) =>
            server.IsAway ? Results.StatusCode((int)HttpStatusCode.BadGateway).ExecuteAsync(context) : next(context));
        application.MapGet("/api/v1/eth1/publicKeys", () => Results.Json(byPublicKey.Keys));
        application.MapPost("/api/v1/eth1/sign/{identifier}", async (string identifier, HttpContext context) =>
        {
            using JsonDocument body = await JsonDocument.ParseAsync(context.Request.Body);
            if (!byPublicKey.TryGetValue(identifier, out byte[]? key) || key == server.Protected)
            {
                return Results.StatusCode((int)(key is null ? HttpStatusCode.NotFound : HttpStatusCode.PreconditionFailed));
            }

            Interlocked.Increment(ref server._signatures);
            return Results.Text(Hex.Encode(Secp256k1.Sign(key, Keccak256.Hash(Hex.Decode(body.RootElement.GetProperty("data").GetString()!))).ToArray()));
        });
        await application.StartAsync();
        return server;
    }

    /// <summary>A TLS certificate for the loopback address.</summary>
    internal static X509Certificate2 SelfSigned(string name)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new($"CN={name}", key, HashAlgorithmName.SHA256);
        SubjectAlternativeNameBuilder names = new();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        return request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private static string PublicKeyOf(byte[] key)
    {
        byte[] found = new byte[Secp256k1.PublicKeyLength];
        return Secp256k1.TryGetPublicKey(key, found) ? Hex.Encode(found) : throw new ArgumentException("No key.", nameof(key));
    }
}
