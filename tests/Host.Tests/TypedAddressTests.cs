using Cloud.Deployment.Descriptions;
using Cloud.Fleet;
using Cloud.Silo;
using Cloud.Silo.Rollups;

namespace Cloud.Host.Tests;

/// <summary>A mistyped address must get neither money nor power.</summary>
public sealed class TypedAddressTests
{
    private const string Right = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";
    private const string Mistyped = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92267";

    [Theory]
    [InlineData("\"owner\":\"ADDRESS\"")]
    [InlineData("\"alloc\":{\"ADDRESS\":{\"balance\":\"1\"}}")]
    public void A_creation_with_a_wrong_checksum_is_rejected(string field)
    {
        Assert.True(new CreationRequest(Read(Right)).TryPlan(new RollupPlan(), out _, out _));
        string fault = Assert.Throws<DescriptionException>(() => Read(Mistyped)).Message;
        Assert.Contains("checksum (EIP-55) is wrong", fault, StringComparison.Ordinal);

        RollupDescription Read(string address) => DescriptionReader.Read(
            $"{{\"name\":\"bakery\",{field.Replace("ADDRESS", address, StringComparison.Ordinal)}}}");
    }

    [Fact]
    public void A_setting_with_a_wrong_checksum_is_rejected()
    {
        Assert.Null(FaultOf(new() { FeeRecipient = Right, PublicationFund = Right }));
        foreach (SiloOptions options in (SiloOptions[])[
            new() { FeeRecipient = Mistyped }, new() { PublicationFund = Mistyped }])
        {
            Assert.Contains("checksum (EIP-55) is wrong", FaultOf(options), StringComparison.Ordinal);
        }

        static string? FaultOf(SiloOptions options)
        {
            options.StorageConnection = "Host=127.0.0.1";
            return new SiloOptionsValidator().Validate(null, options).FailureMessage;
        }
    }
}
