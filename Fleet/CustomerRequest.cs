using System.Globalization;
using System.Text;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Fleet;

/// <summary>The fields of every request that gives a customer a node.</summary>
internal abstract record CustomerRequest
{
    private const decimal DefaultBudget = 10;
    private const int MaxTitle = 64;

    // About a request a second.
    private const long DefaultPerAddress = 100_000;

    /// <summary>What dashboard and wallets call the chain.</summary>
    public string? Title { get; init; }

    public long? PerDay { get; init; }

    public long? PerMonth { get; init; }

    public long? KeylessPerDay { get; init; }

    public decimal? BudgetEther { get; init; }

    /// <summary>See <see cref="RequestMarks"/>. It comes from a header, and is no field of the body.</summary>
    internal string? Mark { get; init; }

    /// <summary>The budget in wei; null where it is no amount.</summary>
    internal UInt256? Budget => new RequestFields().Ether("budgetEther", BudgetEther ?? DefaultBudget);

    /// <summary>Writes the quotas where the node's first start restores them from.</summary>
    /// <param name="folder">The new data folder.</param>
    /// <param name="requiresKeys">Whether the host requires keys, which a default must not undo.</param>
    internal void SaveQuotas(string folder, bool requiresKeys)
    {
        // Enough addresses can use up any common quota. So there is one only where it protects the rollup's keys.
        long daily = Math.Min(PerDay ?? long.MaxValue, (PerMonth ?? long.MaxValue) / 31);
        long? tenth = requiresKeys || (PerDay ?? PerMonth) is null ? null : Math.Max(1, daily / 10);
        KeyQuota? common = KeyQuota.Of(KeylessPerDay ?? tenth, null);
        TenantConfig config = TenantConfig.Empty with
        {
            RollupQuota = KeyQuota.Of(PerDay, PerMonth),
            KeylessQuota = common,
            KeylessPerAddress = common is null && !requiresKeys ? DefaultPerAddress : null,
        };
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(TenantArchive.Of(config), TenantArchive.Json);
        DurableFile.Write(Path.Combine(folder, RollupBackup.TenantsFile), json, isPrivate: true);
    }

    /// <summary>Checks the name and these fields.</summary>
    internal RequestFields Check(string name)
    {
        RequestFields fields = new();
        fields.Name(name);
        fields.Ether("budgetEther", BudgetEther);
        fields.Rule(
            Title is null || IsTitle([.. Title.EnumerateRunes()]),
            "title",
            $"title has 1 to {MaxTitle} letters, digits, spaces and punctuation marks.");
        foreach ((string field, long? units) in
            ((string, long?)[])[("perDay", PerDay), ("perMonth", PerMonth), ("keylessPerDay", KeylessPerDay)])
        {
            fields.Rule(units is not < 0, field, $"{field} is a number of units from 0.");
        }

        return fields;
    }

    /// <summary>Many scripts write vowels as marks. Persian and Sinhala need the two joiners inside words.</summary>
    private static bool IsTitle(Rune[] title) => title.Length <= MaxTitle && title.Any(Rune.IsLetterOrDigit)
        && title.All(static one => Rune.IsLetter(one) || Rune.IsNumber(one) || Rune.IsPunctuation(one)
            || one.Value is '\u200c' or '\u200d'
            || Rune.GetUnicodeCategory(one) is UnicodeCategory.SpaceSeparator or UnicodeCategory.NonSpacingMark
                or UnicodeCategory.SpacingCombiningMark);
}
