namespace Cloud.Fleet;

/// <summary>The body of a request that gives a hosted rollup a builder.</summary>
/// <param name="Url">Its Engine API.</param>
/// <param name="Secret">The JWT secret: 32 bytes in hex.</param>
internal sealed record BuilderRequest(string? Url = null, string? Secret = null);
