using Cloud.Cli.CommandLine;

namespace Cloud.Cli.Tests;

public sealed class SecretUrlsTests
{
    [Theory]
    [InlineData("--l1 https://l1.invalid/v3/0123456789abcdef0123456789abcdef", "PRECONF_L1")]
    [InlineData("--l1=https://one.invalid,wss://user:word@two.invalid", "PRECONF_L1")]
    [InlineData("--beacon https://l1.invalid/?key=AbcdefghijKlmnopqrstu", "PRECONF_L1_BEACON")]
    [InlineData("--l1 https://l1.invalid/premium/ethereum-sepolia-execution", null)]
    [InlineData("--url https://key@rollup.invalid --l1", null)]
    public void An_L1_url_with_a_secret_belongs_into_a_variable(string arguments, string? variable) =>
        Assert.Equal(variable, SecretUrls.Find(arguments.Split(' '))?.Remedy.Split(' ')[^1]);
}
