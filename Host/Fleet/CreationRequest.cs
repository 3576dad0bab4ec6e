using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cloud.Protocol.Inputs;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Withdrawals;
using Cloud.Silo.Rollups;

namespace Cloud.Host.Fleet;

/// <summary>The body of a request to create a rollup. What it omits is as in the host's own plan.</summary>
internal sealed record CreationRequest
{
    /// <summary>As for <c>cloud deploy</c>. Some tools keep a chain id in 32 bits.</summary>
    internal const ulong MaxChainId = int.MaxValue;

    internal static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        MaxDepth = 8,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
    };

    private const decimal DefaultBudget = 10;
    private static readonly string[] AccountFields = ["balance", "nonce", "code", "storage"];

    /// <summary>2^128 wei: no sum of balances and deposits can then overflow.</summary>
    private static readonly UInt256 MaxBalance = UInt256.Parse("340282366920938463463374607431768211456");

    public string? Name { get; init; }

    public ulong? ChainId { get; init; }

    public int? Committee { get; init; }

    public string? Slot { get; init; }

    public string? Chunk { get; init; }

    public string? WithdrawalDelay { get; init; }

    /// <summary>The accounts of block 0, as in geth's genesis file.</summary>
    public JsonElement? Alloc { get; init; }

    public bool? Predeploys { get; init; }

    public string? Owner { get; init; }

    public decimal? BudgetEther { get; init; }

    /// <summary>The budget in wei; null where it is no amount.</summary>
    internal UInt256? Budget =>
        EtherAmount.TryParse((BudgetEther ?? DefaultBudget).ToString(CultureInfo.InvariantCulture), out UInt256 wei)
            ? wei
            : (UInt256?)null;

    /// <summary>The same with a plan's values, so that the host's defaults may change before it is resumed.</summary>
    internal CreationRequest FixedTo(RollupPlan plan) => this with
    {
        ChainId = plan.ChainId,
        Committee = plan.CommitteeSize,
        Slot = TextOf(plan.Slot),
        Chunk = TextOf(plan.Chunk),
    };

    /// <summary>Checks every field, and all that would otherwise fail after ETH is paid.</summary>
    /// <param name="defaults">The host's plan. Its accounts, whose keys everybody knows, are left out.</param>
    /// <param name="plan">The rollup.</param>
    /// <param name="fault">The first field that is wrong.</param>
    internal bool TryPlan(
        RollupPlan defaults,
        [NotNullWhen(true)] out RollupPlan? plan,
        [NotNullWhen(false)] out FleetChange.Invalid? fault)
    {
        Address owner = default;
        List<FleetChange.Invalid> faults = [];
        Rule(RollupName.IsValid(Name ?? ""), "name", $"{RollupName.Quote(Name ?? "")} cannot be a rollup's name. "
            + $"{RollupName.Rule} It is none of the gateway's paths, such as rpc.");
        Rule(ChainId is null or (>= 1 and <= MaxChainId), "chainId", $"chainId is a number from 1 to {MaxChainId}.");
        Rule(Committee is null or (>= 1 and <= 128), "committee", "committee is a number from 1 to 128.");
        Rule(Budget is not null, "budgetEther", "budgetEther is an amount of ETH such as 7.5, with up to 18 decimals.");
        Rule(!TypedAddress.HasWrongChecksum(Owner), "owner", $"owner is {TypedAddress.WrongChecksum}.");
        Rule(
            Owner is null || (Address.TryParse(Owner, null, out owner) && !owner.IsZero),
            "owner",
            "owner is an address: 0x and 40 hex digits, not all zero.");
        RollupPlan wanted = defaults with
        {
            ChainId = ChainId ?? defaults.ChainId,
            CommitteeSize = Committee ?? defaults.CommitteeSize,
            Slot = Duration("slot", Slot) ?? defaults.Slot,
            Chunk = Duration("chunk", Chunk) ?? defaults.Chunk,
            WithdrawalDelay = Duration("withdrawalDelay", WithdrawalDelay) ?? defaults.WithdrawalDelay,
            WithPredeploys = Predeploys ?? true,
            Owner = Owner is null ? (Address?)null : owner,
            Accounts = ReadAccounts(faults),
            Deposits = [],
        };
        if (faults.Count == 0 && wanted.Check() is var broken)
        {
            IReadOnlyList<string> all = broken.IsEmpty ? RollupProvisioner.CheckGenesis(wanted) : broken;
            Rule(all.Count == 0, "body", $"The values do not fit together: {string.Join(' ', all)}");
        }

        fault = faults.FirstOrDefault();
        plan = fault is null ? wanted : null;
        return fault is null;

        void Rule(bool holds, string field, string why)
        {
            if (!holds)
            {
                faults.Add(new FleetChange.Invalid(field, why));
            }
        }

        TimeSpan? Duration(string field, string? text)
        {
            TimeSpan duration = default;
            Rule(text is null || Durations.TryParse(text, out duration), field, $"{field} is a duration such as 12s.");

            // The genesis file has whole milliseconds.
            return text is null ? null : TimeSpan.FromMilliseconds((long)Math.Round(duration.TotalMilliseconds));
        }
    }

    private static string TextOf(TimeSpan duration) =>
        string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds}ms");

    private ImmutableArray<GenesisAccount> ReadAccounts(List<FleetChange.Invalid> faults)
    {
        if (Alloc is not { } alloc)
        {
            return [];
        }

        try
        {
            ImmutableArray<GenesisAccount> accounts = GenesisFile.ReadAccounts(alloc);
            Address[] system = [Withdrawal.MessagePasser, .. GenesisBlock.SystemAccounts.Select(one => one.Address)];
            IEnumerable<string> broken =
            [
                .. from account in alloc.EnumerateObject()
                from field in account.Value.EnumerateObject()
                where !AccountFields.Contains(field.Name)
                select $"alloc has no field {field.Name}; an account has {string.Join(", ", AccountFields)}.",
                .. from account in alloc.EnumerateObject()
                where TypedAddress.HasWrongChecksum(account.Name)
                select $"{account.Name} in alloc is {TypedAddress.WrongChecksum}.",
                .. from account in accounts
                where system.Contains(account.Address)
                select $"alloc cannot replace the system contract {account.Address}.",
                .. from account in accounts
                where account.Balance > MaxBalance
                select $"alloc gives {account.Address} more than 2^128 wei.",
            ];
            faults.AddRange(broken.Take(1).Select(why => new FleetChange.Invalid("alloc", why)));
            return accounts;
        }
        catch (Exception exception) when (exception is FormatException or InvalidOperationException)
        {
            // The second is for a string that is no Unicode.
            faults.Add(new FleetChange.Invalid("alloc", exception.Message));
            return [];
        }
    }
}
