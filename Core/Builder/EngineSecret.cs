using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Cloud.Builder;

/// <summary>The Engine API's authentication: a JWT with HS256, whose claim iat is within a minute.</summary>
/// <param name="secret">32 bytes.</param>
/// <param name="time">The machine's clock, not the chain's.</param>
internal sealed class EngineSecret(byte[] secret, TimeProvider time)
{
    private const int MaxAgeSeconds = 60;
    private const string Scheme = "Bearer ";

    private readonly JsonWebTokenHandler _tokens = new() { SetDefaultTimesOnTokenCreation = false };
    private readonly SymmetricSecurityKey _key = new(secret);

    /// <summary>A fresh value for the header Authorization.</summary>
    internal string Authorization() => Scheme + _tokens.CreateToken(
        FormattableString.Invariant($$"""{"iat":{{time.GetUtcNow().ToUnixTimeSeconds()}}}"""),
        new SigningCredentials(_key, SecurityAlgorithms.HmacSha256));

    /// <summary>Says why a header Authorization is refused; null if it is good.</summary>
    internal async Task<string?> FindFaultAsync(string authorization)
    {
        if (!authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            return "Send a JWT: Authorization: Bearer TOKEN.";
        }

        // The Engine API has no issuer, audience or expiry. The age of iat takes their place.
#pragma warning disable CA5404
        TokenValidationParameters rules = new()
        {
            IssuerSigningKey = _key,
            ValidAlgorithms = [SecurityAlgorithms.HmacSha256],
            ValidateIssuer = false,
            ValidateAudience = false,
            ValidateLifetime = false,
        };
#pragma warning restore CA5404
        TokenValidationResult result = await _tokens.ValidateTokenAsync(authorization[Scheme.Length..], rules);
        long now = time.GetUtcNow().ToUnixTimeSeconds();
        return result is not { IsValid: true, SecurityToken: JsonWebToken token }
                ? "The JWT is not signed with HS256 and this builder's secret."
            : !token.TryGetPayloadValue("iat", out long at) || at < now - MaxAgeSeconds || at > now + MaxAgeSeconds
                ? "The JWT's iat is not within 60 s of this builder's clock."
            : null;
    }
}
