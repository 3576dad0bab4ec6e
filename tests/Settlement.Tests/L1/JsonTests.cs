using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;

namespace Cloud.Settlement.Tests.L1;

public sealed class JsonTests
{
    [Theory]
    [InlineData("\"0x00ff\"")]
    [InlineData("\"0X00FF\"")]
    [InlineData("\"00ff\"")]
    [InlineData("\"\\u0030x00f\\u0066\"")]
    public void Bytes_are_read_also_where_their_digits_are_escaped(string json) => Assert.Equal((Bytes)new byte[] { 0, 255 }, Json.Data(JsonElement.Parse(json)));

    [Fact]
    public void A_frame_transaction_has_the_data_of_its_frames_as_its_input()
    {
        JsonElement transaction = JsonElement.Parse(
            $$"""{"hash":"{{default(Hash256)}}","type":"0x6","frames":[{"data":"0x01"},{"data":"0x0203"}]}""");
        Assert.Equal((Bytes)new byte[] { 1, 2, 3 }, Json.Transaction(transaction).Input);
    }

    [Theory]
    [InlineData("\"0x0\"")]
    [InlineData("\"0xzz\"")]
    [InlineData("7")]
    [InlineData("null")]
    public void What_is_no_hex_text_is_refused(string json) => Assert.Throws<FormatException>(() => Json.Data(JsonElement.Parse(json)));
}
