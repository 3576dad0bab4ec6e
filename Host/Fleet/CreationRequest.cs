using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Protocol.Inputs;
using Cloud.Protocol.Primitives;
using Cloud.Silo.Rollups;

namespace Cloud.Host.Fleet;

/// <summary>The body of a request to create a rollup. What it omits is as in the host's own plan.</summary>
internal sealed partial record CreationRequest : CustomerRequest
{
    /// <summary>As for <c>cloud deploy</c>. Some tools keep a chain id in 32 bits.</summary>
    internal const ulong MaxChainId = int.MaxValue;

    internal static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        MaxDepth = 8,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
    };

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

    /// <summary>A field, because a query parameter that a host does not know is ignored, and paid for.</summary>
    public bool? DryRun { get; init; }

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
        RequestFields fields = Check(Name ?? "");
        fields.Rule(
            ChainId is null or (>= 1 and <= MaxChainId), "chainId", $"chainId is a number from 1 to {MaxChainId}.");
        RollupPlan wanted = WithOptions(defaults, fields) with
        {
            ChainId = ChainId ?? defaults.ChainId,
            CommitteeSize = fields.Number("committee", Committee, PlanRanges.Committee) ?? defaults.CommitteeSize,
            Slot = fields.Duration("slot", Slot) ?? defaults.Slot,
            Chunk = fields.Duration("chunk", Chunk) ?? defaults.Chunk,
            WithdrawalDelay = fields.Duration("withdrawalDelay", WithdrawalDelay) ?? defaults.WithdrawalDelay,
            WithPredeploys = Predeploys ?? true,
            Owner = fields.Account("owner", Owner),
            Accounts = ReadAccounts(fields),
            Deposits = [],
        };
        if (fields.Fault is null && wanted.Check() is var broken)
        {
            IReadOnlyList<string> all = broken.IsEmpty ? RollupProvisioner.CheckGenesis(wanted) : broken;
            fields.Rule(all.Count == 0, "body", $"The values do not fit together: {string.Join(' ', all)}");
        }

        fault = fields.Fault;
        plan = fault is null ? wanted : null;
        return fault is null;
    }

    private static string TextOf(TimeSpan duration) =>
        string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds}ms");

    private ImmutableArray<GenesisAccount> ReadAccounts(RequestFields fields)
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
            fields.Rule(!broken.Any(), "alloc", broken.FirstOrDefault(""));
            return accounts;
        }
        catch (Exception exception) when (exception is FormatException or InvalidOperationException)
        {
            // The second is for a string that is no Unicode.
            fields.Rule(false, "alloc", exception.Message);
            return [];
        }
    }
}
