using Cloud.Builder;
using Cloud.Silo;
using Cloud.Silo.Builders;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Host.Tests.Builders;

public sealed class EngineSecretTests
{
    private static readonly byte[] Secret = [.. Enumerable.Range(1, 32).Select(static part => (byte)part)];
    private static readonly EngineSecret Server = new(Secret, ClockAt(0));

    [Theory]
    [InlineData(-61, false)]
    [InlineData(-60, true)]
    [InlineData(60, true)]
    [InlineData(61, false)]
    public async Task A_token_is_good_for_a_minute_each_way(int offset, bool isGood) => Assert.Equal(
        isGood ? null : "The JWT's iat is not within 60 s of this builder's clock.",
        await Server.FindFaultAsync(new EngineSecret(Secret, ClockAt(offset)).Authorization()));

    [Fact]
    public async Task A_token_of_another_secret_or_without_a_signature_is_refused()
    {
        string unsigned = $"Bearer eyJhbGciOiJub25lIn0.{Server.Authorization().Split('.')[1]}.";
        string foreign = new EngineSecret(new byte[32], ClockAt(0)).Authorization();
        foreach (string token in (string[])[unsigned, foreign, "Bearer x"])
        {
            Assert.Contains("not signed", await Server.FindFaultAsync(token), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_file_without_a_secret_is_refused_at_the_start() => Assert.Contains(
        "64 hex digits",
        Assert.Throws<RollupStartException>(
            () => NodeBuilder.LoadSecret(typeof(EngineSecretTests).Assembly.Location)).What,
        StringComparison.Ordinal);

    private static FakeTimeProvider ClockAt(int seconds) =>
        new(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000 + seconds));
}
