using Cloud.Deployment.Governance;
using static Cloud.Ethereum.Inputs.EtherAmount;

namespace Cloud.Cli.Governance;

/// <summary>The treasury in the output of <c>cloud govern show</c>, <c>inspect</c> and <c>vault</c>.</summary>
internal static class TreasuryReport
{
    /// <summary>The lines for people; none for a rollup without a treasury.</summary>
    public static IEnumerable<string> Lines(TreasuryState? treasury) => treasury is null ? [] :
    [
        $"treasury {treasury.Address}: {Text(treasury.Balance)}; its reserve is {Text(treasury.Reserve)}",
        $"recipient of the surplus: {treasury.Recipient}",
        $"floor of the base fee: {GovernanceText.ValueOf(treasury.Terms)}",
        .. treasury.Payees.Select(static key =>
            $"payee {key.Payee.Account}: {Text(key.Balance)} of {Text(key.Payee.Target)}, "
            + $"at most {Text(key.Payee.DailyLimit)} a day"),
    ];

    /// <summary>The document for programs; null for a rollup without a treasury.</summary>
    public static object? Document(TreasuryState? treasury) => treasury is null ? null : new
    {
        address = treasury.Address.ToString(),
        balanceWei = treasury.Balance.ToString(),
        reserveWei = treasury.Reserve.ToString(),
        recipient = treasury.Recipient.ToString(),
        marginPercent = treasury.Terms.MarginPercent,
        minFloorWei = FormattableString.Invariant($"{treasury.Terms.MinFloor}"),
        maxFloorWei = FormattableString.Invariant($"{treasury.Terms.MaxFloor}"),
        payees = treasury.Payees.Select(static key => new
        {
            address = key.Payee.Account.ToString(),
            balanceWei = key.Balance.ToString(),
            targetWei = key.Payee.Target.ToString(),
            dailyLimitWei = key.Payee.DailyLimit.ToString(),
            dueWei = key.Due.ToString(),
        }),
    };
}
