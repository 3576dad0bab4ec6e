using System.Globalization;
using System.Text;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Tenants;

namespace Cloud.Gateway.Operators;

/// <summary>A request for usage and L1 costs by rollup and month, and the document that answers it.</summary>
/// <param name="Month">The one month that is wanted; null for all.</param>
/// <param name="Format"><c>json</c> or <c>csv</c>; null for JSON.</param>
internal sealed record UsageExport(string? Month, string? Format)
{
    private const string Header =
        "rollup,month,units,requests,refused,l1Transactions,l1CostWei,validatorsPaidWei,validatorsReturnedWei";

    /// <summary>The document's media type.</summary>
    public string ContentType => Format == "csv" ? "text/csv; charset=utf-8" : "application/json";

    /// <summary>The parameter that is wrong, and what is expected; null if the request is sound.</summary>
    public (string Parameter, string Rule)? FindFault() =>
        Format is not (null or "json" or "csv") ? ("format", "The format is json or csv.")
        : Month is not null && !DateTime.TryParseExact(
            Month, MonthUsage.Format, CultureInfo.InvariantCulture, DateTimeStyles.None, out _)
            ? ("month", "A month is written as 2026-12.")
        : null;

    /// <summary>Writes the document.</summary>
    public byte[] Write(IEnumerable<Source> rollups)
    {
        var rows =
            from rollup in rollups
            let payments = rollup.Payments.ToLookup(static payment => MonthUsage.NameOf(payment.At))
            from month in rollup.Usage.Plus([], payments.Select(Unused)).Months
            where Month is null || month.Month == Month
            select new
            {
                rollup.Rollup,
                month.Month,
                month.Counts.Units,
                month.Counts.Requests,
                month.Counts.Refused,
                month.L1Transactions,
                L1CostWei = month.L1CostWei.ToString(CultureInfo.InvariantCulture),
                ValidatorsPaidWei = Sum(payments[month.Month].Select(static payment => payment.PaidWei)),
                ValidatorsReturnedWei = Sum(payments[month.Month].Select(static payment => payment.ReturnedWei)),
            };
        if (Format != "csv")
        {
            return JsonSerializer.SerializeToUtf8Bytes(rows, JsonSerializerOptions.Web);
        }

        StringBuilder csv = new($"{Header}\r\n");
        foreach (var row in rows)
        {
            csv.Append(CultureInfo.InvariantCulture, $"{Text(row.Rollup)},{Text(row.Month)},{row.Units},")
                .Append(CultureInfo.InvariantCulture, $"{row.Requests},{row.Refused},{row.L1Transactions},")
                .Append(CultureInfo.InvariantCulture, $"{Text(row.L1CostWei)},{Text(row.ValidatorsPaidWei)},")
                .Append(CultureInfo.InvariantCulture, $"{Text(row.ValidatorsReturnedWei)}\r\n");
        }

        return Encoding.UTF8.GetBytes(csv.ToString());
    }

    /// <summary>A month with a payment has a row, also if nothing was used in it.</summary>
    private static MonthUsage Unused(IGrouping<string, ValidatorPayment> month) =>
        new(month.Key, UsageCounts.None, 0, 0);

    private static string Sum(IEnumerable<UInt256> amounts) =>
        amounts.Aggregate(UInt256.Zero, static (sum, amount) => sum + amount).ToString();

    /// <summary>A spreadsheet runs a cell that starts like a formula, even in quotes. An apostrophe stops it.</summary>
    private static string Text(string cell)
    {
        string guard = cell.Length == 0 || char.IsLetterOrDigit(cell[0]) ? "" : "'";
        return $"\"{guard}{cell.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
    }

    /// <summary>What one rollup has used, and what its hosted validators have cost.</summary>
    internal sealed record Source(string Rollup, TenantUsage Usage, IEnumerable<ValidatorPayment> Payments);
}
