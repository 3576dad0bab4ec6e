using System.CommandLine;
using System.Text.Json;
using Cloud.Cli;
using Cloud.Cli.Commands;
using Cloud.Deployment.Validators;
using Cloud.Host.Fleet;
using Cloud.L1.Contracts;
using Cloud.Testing;
using Spectre.Console;

namespace Cloud.Host.Tests.Fleet;

public sealed class CreationOptionsTests
{
    [Fact]
    public void Every_option_of_a_deployment_is_a_documented_field_of_a_creation()
    {
        Terminal terminal = new(AnsiConsole.Console, TextWriter.Null, TextWriter.Null, TimeProvider.System);
        ForwardedOptions options = new(terminal, new Command("create") { new Option<bool>("--json") });
        string[] fields = [.. typeof(CreationRequest).GetProperties()
            .Select(one => JsonNamingPolicy.CamelCase.ConvertName(one.Name))];
        Assert.Empty(options.All.Select(ForwardedOptions.FieldOf).Except(fields));

        string api = File.ReadAllText(Path.Combine(Harness.Checkout.Root, "Host/Fleet/fleet.openapi.json"));
        Assert.All(fields, field => Assert.Contains($"\"{field}\": {{", api, StringComparison.Ordinal));
    }

    /// <summary>A letter is a validator's withdrawer, and the first ones have their keys here.</summary>
    [Theory]
    [InlineData("abcd", 1, 4, true)]
    [InlineData("aabb", 0, 4, false)]
    [InlineData("abcd", 2, 4, false)]
    [InlineData("abc", 0, 4, false)]
    [InlineData("aabcdef", 0, 7, true)]
    [InlineData("aabcdef", 0, 4, false)]
    [InlineData("", 0, 4, false)]
    [InlineData("abc", 0, 4, true, "d")]
    [InlineData("abc", 1, 4, false, "d")]
    [InlineData("abc", 0, 4, false, "a")]
    [InlineData("abc", 0, 4, false, "de")]
    public void An_operator_is_tolerated_if_every_draw_has_a_quorum_without_it(
        string withdrawers, int own, int committee, bool isTolerated, string joining = "")
    {
        RegisteredValidator[] all =
        [
            .. withdrawers.Select(static (letter, i) => new RegisteredValidator(
                TestAccount.Of(i).Address, TestAccount.Of(letter).Address, 1, RegistrationStatus.Active, null)),
        ];
        SeatShare share = SeatShare.Of(
            all,
            [.. all.Take(own).Select(static one => one.Address)],
            committee,
            [.. joining.Select(static letter => TestAccount.Of(letter).Address)]);
        Assert.Equal(isTolerated, share.IsTolerated);
    }
}
