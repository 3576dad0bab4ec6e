using System.Collections.Immutable;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Keys;

/// <summary>A remote signer that speaks Web3Signer's HTTP API for keys of Ethereum accounts. What it answers is checked before it is used. Safe for several threads.</summary>
/// <remarks>It names its keys by their public keys: <c>GET /api/v1/eth1/publicKeys</c> lists them, <c>POST /api/v1/eth1/sign/{public key}</c> signs the Keccak-256 of what it gets.</remarks>
public sealed class Web3Signer
{
    private const int MaxSignatureLength = 4096;
    private const int MaxListLength = 1 << 20;

    private readonly HttpClient _http;
    private readonly Uri _server;
    private readonly string _setting;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private volatile ImmutableDictionary<Address, string> _identifiers = ImmutableDictionary<Address, string>.Empty;

    /// <summary>Makes a signer. Nothing is asked before a key is wanted.</summary>
    /// <param name="http">Connects; carries client certificates where the signer wants them.</param>
    /// <param name="server">The signer's address, with the path under which a proxy has it.</param>
    /// <param name="setting">The setting that names it, for messages.</param>
    /// <param name="timeout">How long an answer may take.</param>
    /// <param name="time">The clock of the time-out.</param>
    public Web3Signer(HttpClient http, Uri server, string setting, TimeSpan timeout, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(server);
        _http = http;
        _server = new Uri($"{server.GetLeftPart(UriPartial.Path).TrimEnd('/')}/api/v1/eth1/");
        _setting = setting;
        _timeout = timeout;
        _time = time;
    }

    private string Name => $"The remote signer at {_server.Authority} ({_setting})";

    /// <summary>One of its keys.</summary>
    /// <param name="address">The key's address.</param>
    /// <returns>A signer that asks it, also where it cannot be reached yet.</returns>
    public IL1Signer KeyOf(Address address) => new Key(this, address);

    /// <summary>Finds out whether it has keys.</summary>
    /// <param name="addresses">The keys' addresses.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Null where it has all of them; otherwise why not, which is transient where it cannot be asked.</returns>
    public async Task<SigningOutcome.Failed?> FindFaultAsync(IEnumerable<Address> addresses, CancellationToken cancellationToken = default)
    {
        SigningOutcome.Failed? fault = await ReadKeysAsync(cancellationToken).ConfigureAwait(false);
        Address[] missing = [.. addresses.Where(address => !_identifiers.ContainsKey(address))];
        return fault ?? (missing.Length == 0 ? null : Missing(missing));
    }

    private async Task<SigningOutcome> SignAsync(Address address, ReadOnlyMemory<byte> message, CancellationToken cancellationToken)
    {
        if (!_identifiers.TryGetValue(address, out string? identifier))
        {
            if (await FindFaultAsync([address], cancellationToken).ConfigureAwait(false) is { } fault)
            {
                return fault;
            }

            identifier = _identifiers[address];
        }

        using StringContent body = new(new JsonObject { ["data"] = Hex.Encode(message.Span) }.ToJsonString(), Encoding.UTF8, "application/json");
        using HttpRequestMessage request = new(HttpMethod.Post, new Uri(_server, $"sign/{identifier}")) { Content = body };
        (string text, SigningOutcome.Failed? failed) = await AskAsync(request, address, MaxSignatureLength, cancellationToken).ConfigureAwait(false);
        return failed ?? Check(address, message.Span, text);
    }

    private async Task<SigningOutcome.Failed?> ReadKeysAsync(CancellationToken cancellationToken)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, new Uri(_server, "publicKeys"));
        (string text, SigningOutcome.Failed? failed) = await AskAsync(request, null, MaxListLength, cancellationToken).ConfigureAwait(false);
        if (failed is not null)
        {
            return failed;
        }

        ImmutableDictionary<Address, string>.Builder found = ImmutableDictionary.CreateBuilder<Address, string>();
        try
        {
            foreach (string identifier in JsonSerializer.Deserialize<string[]>(text) ?? [])
            {
                if (Hex.TryDecode(identifier, out byte[] key) && key.Length == Secp256k1.PublicKeyLength)
                {
                    found[Secp256k1.ToAddress(key)] = identifier;
                }
            }
        }
        catch (JsonException)
        {
            return new SigningOutcome.Failed($"{Name} does not answer like Web3Signer. Name one that was started with eth1.", false);
        }

        _identifiers = found.ToImmutable();
        return null;
    }

    private async Task<(string Text, SigningOutcome.Failed? Failed)> AskAsync(HttpRequestMessage request, Address? address, int most, CancellationToken cancellationToken)
    {
        request.Headers.Authorization = BasicAuthentication.Of(_server);
        using CancellationTokenSource deadline = new(_timeout, _time);
        using CancellationTokenSource both = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, both.Token).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.OK)
            {
                return ("", Refused(response.StatusCode, address));
            }

            await response.Content.LoadIntoBufferAsync(most, both.Token).ConfigureAwait(false);
            return (await response.Content.ReadAsStringAsync(both.Token).ConfigureAwait(false), null);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return ("", new SigningOutcome.Failed($"{Name} did not answer within {_timeout.TotalSeconds:0.###} s. Check that it runs; other keys keep signing.", true));
        }
        catch (HttpRequestException exception) when (_server.Scheme == Uri.UriSchemeHttps && exception.HttpRequestError != HttpRequestError.ConnectionError)
        {
            // With TLS 1.3 a server that rejects the client's certificate just closes the connection.
            return ("", new SigningOutcome.Failed(
                $"{Name} gave no answer over TLS: {PublicCause.Of(exception)}. "
                + $"Check {SignerConnection.CertificateSetting(_setting)} and "
                + $"{SignerConnection.AuthoritySetting(_setting)}; other keys keep signing.",
                true));
        }
        catch (HttpRequestException exception)
        {
            return ("", new SigningOutcome.Failed($"{Name} cannot be reached: {PublicCause.Of(exception)}. Start it, or correct its address; other keys keep signing.", true));
        }
    }

    private SigningOutcome.Failed Refused(HttpStatusCode status, Address? address) => status switch
    {
        HttpStatusCode.NotFound when address is { } wanted => Missing(wanted),
        HttpStatusCode.NotFound => new($"{Name} has no keys of Ethereum accounts: status 404. Start it with eth1, or correct its address.", false),
        HttpStatusCode.PreconditionFailed => new(
            $"{Name} refuses to sign with {address}: status 412, its slashing protection knows of another signature. Stop whatever else signs with this key, or remove the key from the settings.", false),
        HttpStatusCode.Unauthorized => new(
            $"{Name} does not let this machine sign: status 401. Correct the user and the password in its URL.", false),
        HttpStatusCode.Forbidden => new(
            $"{Name} answers with status 403. Add {_server.Host} to its option --http-host-allowlist. "
                + "If it is behind a proxy, allow this machine there.",
            false),
        _ => new($"{Name} answered with status {(int)status}. Its log says why.", (int)status >= 500 || status == HttpStatusCode.TooManyRequests),
    };

    private SigningOutcome.Failed Missing(params ReadOnlySpan<Address> addresses) =>
        new($"{Name} has no key for {string.Join(", ", addresses.ToArray())}. Load it there, or correct the address.", false);

    private SigningOutcome Check(Address address, ReadOnlySpan<byte> message, string text)
    {
        if (!Hex.TryDecode(text.AsSpan().Trim().Trim('"'), out byte[] encoded) || Signature.Decode(encoded, out Signature signature) != SignatureFault.None)
        {
            return new SigningOutcome.Failed($"{Name} answered with something that is no signature. Check its address.", false);
        }

        return Secp256k1.TryRecover(Keccak256.Hash(message), signature, out Address signer) && signer == address
            ? new SigningOutcome.Signed(signature)
            : new SigningOutcome.Failed($"{Name} signed with {signer} instead of {address}. Load the right key there.", false);
    }

    private sealed class Key(Web3Signer signer, Address address) : IL1Signer
    {
        public Address Address => address;

        public Task<SigningOutcome> SignAsync(ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default) => signer.SignAsync(address, message, cancellationToken);
    }
}
