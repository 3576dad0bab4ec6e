using Cloud.Cli.Commands;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Spectre.Console;

namespace Cloud.Cli.Tests;

/// <summary>Addresses and amounts as people type them, and text as contracts send it.</summary>
public sealed class TypedInputTests
{
    private const string Mistyped = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92267";
    private const string Zero = "0x0000000000000000000000000000000000000000";

    [Theory]
    [InlineData("0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266")]
    [InlineData("0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266")]
    [InlineData("0xF39FD6E51AAD88F6F4CE6AB8827279CFFFB92266")]
    public void An_address_is_read_with_its_checksum_or_in_one_case(string text)
    {
        Assert.Null(TypedAddress.Read(text, out Address address));
        Assert.Equal("0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266", address.ToString());
    }

    [Theory]
    [InlineData("deposit 1 --to", true)]
    [InlineData("deposit --amount 1 --to", true)]
    [InlineData("withdraw --amount 1 --to", true)]
    [InlineData($"withdraw --transaction {Zero}111111111111111111111111 --redirect", true)]
    [InlineData("force", true)]
    [InlineData("claim --to", true)]
    [InlineData("validator register --withdrawer", true)]
    [InlineData("deposit 1 --token", false)]
    [InlineData("deposit 1 --rollup", false)]
    [InlineData("reward claim", false)]
    [InlineData("validator status", false)]
    public async Task A_wrong_checksum_is_refused_and_so_is_the_zero_address_as_a_receiver(
        string command, bool isReceiver)
    {
        Assert.Contains(
            "checksum (EIP-55) is wrong", await RefusalOfAsync($"{command} {Mistyped}"), StringComparison.Ordinal);
        if (isReceiver)
        {
            Assert.Contains("the zero address", await RefusalOfAsync($"{command} {Zero}"), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("deposit", "Give the amount once")]
    [InlineData("deposit 1 --amount 1", "Give the amount once")]
    [InlineData("deposit --amount 1,5", "it is an amount of ETH")]
    [InlineData("reward offer --amount 0", "pays nobody")]
    [InlineData("force 0x1111111111111111111111111111111111111111 --amount x", "it is an amount of ETH")]
    [InlineData("force 0x1111111111111111111111111111111111111111 --value x", "it is an amount of ETH")]
    [InlineData("builder http://127.0.0.1:9 --secret s --beacon x", "http")]
    [InlineData("claim --l1-beacon x", "http")]
    public async Task Commands_share_the_names_of_their_options(string command, string refusal) =>
        Assert.Contains(refusal, await RefusalOfAsync(command), StringComparison.Ordinal);

    [Fact]
    public async Task A_value_that_begins_with_an_at_sign_is_text_and_names_no_file()
    {
        string refusal = await RefusalOfAsync("deposit 1 --to @bakery");
        Assert.Contains("address", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("file", refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2.5", 6, "2500000")]
    [InlineData(".50", 1, "5")]
    [InlineData("100", 0, "100")]
    [InlineData("0.000000000000000000000001", 24, "1")]
    [InlineData("0.5", 0, null)]
    [InlineData("2", 77, null)]
    public void An_amount_is_exact_in_the_token_s_decimals_or_none(string number, int decimals, string? units)
    {
        UInt256? read = TokenAmount.ToUnits(number, decimals);
        Assert.Equal(units, read?.ToString());
        if (read is { } value)
        {
            Assert.Equal(value, TokenAmount.ToUnits(TokenAmount.ToNumber(value, decimals), decimals));
        }
    }

    [Theory]
    [InlineData("1,5")]
    [InlineData("1.2.3")]
    [InlineData("1e3")]
    [InlineData("-1")]
    [InlineData(".")]
    public void What_is_not_plain_digits_is_no_amount(string text) => Assert.False(TokenAmount.IsNumber(text));

    [Fact]
    public void Text_that_would_control_a_terminal_is_spelled_out()
    {
        Assert.Equal(@"€😀\u001b]0;x\u0007\u000d\u000a\u009b\u202e", PlainText.Of("€😀\u001b]0;x\a\r\n\u009b\u202e"));
        Assert.Equal("ab...", PlainText.Of("abc", 2));
    }

    private static async Task<string> RefusalOfAsync(string command)
    {
        using StringWriter errors = new();
        IAnsiConsole console =
            AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(TextWriter.Null) });
        Assert.Equal(
            2, await CloudCommand.RunAsync(command.Split(' '), console, TextWriter.Null, errors, TimeProvider.System));
        return errors.ToString();
    }
}
