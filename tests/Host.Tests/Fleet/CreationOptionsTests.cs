using System.Text.Json;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Validators;
using Cloud.Fleet;
using Cloud.L1.Contracts;
using Cloud.Silo.Rollups;
using Cloud.Testing;

namespace Cloud.Host.Tests.Fleet;

public sealed class CreationOptionsTests
{
    [Fact]
    public void Every_field_of_a_plan_is_a_documented_field_of_a_creation()
    {
        string api = File.ReadAllText(Path.Combine(Harness.Checkout.Root, "Fleet/fleet.openapi.json"));
        Assert.All(RollupFields.All, field => Assert.Contains($"\"{field.Name}\": {{", api, StringComparison.Ordinal));
    }

    [Fact]
    public void A_stored_request_with_nulls_and_numbers_as_text_opens_and_is_stored_again()
    {
        const string Stored = """
            {"order":1,"keyFundsWei":"5","feeCapWei":"7","request":{"name":"bakery","chainId":801,"committee":1,
            "slot":"6000ms","chunk":"2000ms","alloc":null,"predeploys":true,"provers":null,"stake":"0.50","dryRun":null,
            "title":null,"longestRest":"01:00:00","perDay":9,"budgetEther":2.5}}
            """;
        CreationRecord read = JsonSerializer.Deserialize<CreationRecord>(Stored, CreationRequest.Json)!;
        string again = JsonSerializer.Serialize(read, CreationRequest.Json);
        CreationRequest request = JsonSerializer.Deserialize<CreationRecord>(again, CreationRequest.Json)!.Request;

        Assert.True(request.TryPlan(new RollupPlan(), out RollupPlan? plan, out _));
        Assert.Equal((801UL, 6.0, 1.0), (plan.ChainId, plan.Slot.TotalSeconds, plan.LongestRest!.Value.TotalHours));
        Assert.Equal(
            ("500000000000000000", 9, 2.5m), ($"{plan.Safeguards.Stake}", request.PerDay, request.BudgetEther));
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
