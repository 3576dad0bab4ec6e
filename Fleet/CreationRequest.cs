using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Provisioning;
using Cloud.Silo.Rollups;
using static System.FormattableString;

namespace Cloud.Fleet;

/// <summary>A request to create a rollup. What its description omits is as in the host's own plan.</summary>
[JsonConverter(typeof(Converter))]
internal sealed record CreationRequest : CustomerRequest
{
    /// <summary>For the bodies of the host's other requests, and for its records.</summary>
    internal static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        MaxDepth = 9,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
    };

    internal CreationRequest(RollupDescription description)
    {
        Description = description.ForHost();
        Title = description.Text("title");
        PerDay = (long?)description["perDay"];
        PerMonth = (long?)description["perMonth"];
        KeylessPerDay = (long?)description["keylessPerDay"];
        BudgetEther = description.ToJson()["budgetEther"]?.GetValue<decimal>();
    }

    internal RollupDescription Description { get; }

    internal string? Name => Description.Text("name");

    internal ulong? ChainId => (ulong?)(long?)Description["chainId"];

    internal bool? DryRun => (bool?)Description["dryRun"];

    /// <summary>The same with a plan's values, so that the host's defaults may change before it is resumed.</summary>
    internal CreationRequest FixedTo(RollupPlan plan) => new(Description
        .With("chainId", Invariant($"{plan.ChainId}"))
        .With("committee", Invariant($"{plan.CommitteeSize}"))
        .With("slot", Invariant($"{plan.Slot.TotalMilliseconds}ms"))
        .With("chunk", Invariant($"{plan.Chunk.TotalMilliseconds}ms")));

    /// <summary>Checks all that would otherwise fail after ETH is paid.</summary>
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
            Description.Accounts("validators").IsEmpty,
            "validators",
            "A host makes the keys of all first validators. Leave validators out, or deploy the rollup yourself.");
        RollupPlan wanted = Description.ApplyTo(defaults with
        {
            Accounts = [],
            Deposits = [],
            WithPredeploys = true,
            Owner = null,
            FeeRecipient = null,
            LongestRest = null,
        });
        if (fields.Fault is null && wanted.Check() is var broken)
        {
            IReadOnlyList<string> all = broken.IsEmpty ? RollupProvisioner.CheckGenesis(wanted) : broken;
            fields.Rule(all.Count == 0, "body", $"The values do not fit together: {string.Join(' ', all)}");
        }

        fault = fields.Fault;
        plan = fault is null ? wanted : null;
        return fault is null;
    }

    /// <summary>A record stores the request as its description.</summary>
    internal sealed class Converter : JsonConverter<CreationRequest>
    {
        public override CreationRequest Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            try
            {
                return new(DescriptionReader.Read(JsonElement.ParseValue(ref reader).GetRawText()));
            }
            catch (DescriptionException broken)
            {
                throw new JsonException(broken.Message, broken);
            }
        }

        public override void Write(Utf8JsonWriter writer, CreationRequest value, JsonSerializerOptions options) =>
            value.Description.ToJson().WriteTo(writer);
    }
}
