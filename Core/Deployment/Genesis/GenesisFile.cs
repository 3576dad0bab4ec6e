using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Deployment.Genesis;

/// <summary>The genesis of a rollup as a JSON file. Names are Ethereum's where it has them; numbers of wei are decimal or 0x strings; durations are seconds.</summary>
public static class GenesisFile
{
    /// <summary>The most characters of a file.</summary>
    internal const int MaxLength = 64 << 20;

    // L1 has the hash of what is written, so a genesis must give the same bytes on every system and in every release.
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true, NewLine = "\n" };

    /// <summary>Reads a file's text. Total: any text gives a genesis or the list of its faults.</summary>
    /// <param name="json">The text.</param>
    /// <returns>The genesis, or why it is refused.</returns>
    public static GenesisReading Parse(string json)
    {
        ArgumentNullException.ThrowIfNull(json);
        if (json.Length > MaxLength)
        {
            return Refused($"The file has {json.Length} characters; the limit is {MaxLength}.");
        }

        try
        {
            using JsonDocument document = JsonDocument.Parse(json, new JsonDocumentOptions { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true });
            GenesisConfig genesis = Read(document.RootElement);
            ImmutableArray<string> faults = genesis.Validate();
            return faults.IsEmpty ? new GenesisReading.Read(genesis) : new GenesisReading.Refused(faults);
        }
        catch (JsonException e)
        {
            return Refused($"It is no JSON: {e.Message}");
        }
        catch (FormatException e)
        {
            return Refused(e.Message);
        }
        catch (InvalidOperationException e)
        {
            // The JSON reader notices half a surrogate pair only when it reads that name or string.
            return Refused($"It is no JSON: {e.Message}");
        }
    }

    /// <summary>Writes a genesis.</summary>
    /// <param name="genesis">The genesis.</param>
    /// <returns>What <see cref="Parse"/> reads.</returns>
    public static string Write(GenesisConfig genesis)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        ConsensusTiming timing = genesis.Timing;
        JsonObject alloc = [];
        foreach (GenesisAccount account in genesis.Accounts)
        {
            JsonObject entry = new() { ["balance"] = account.Balance.ToString() };
            if (account.Nonce != 0)
            {
                entry["nonce"] = account.Nonce;
            }

            if (!account.Code.IsEmpty)
            {
                entry["code"] = account.Code.ToString();
            }

            if (account.Storage is { IsEmpty: false } storage)
            {
                entry["storage"] = new JsonObject(storage.OrderBy(slot => slot.Key).Select(slot => KeyValuePair.Create(slot.Key.ToQuantity(), (JsonNode?)slot.Value.ToQuantity())));
            }

            alloc[account.Address.ToString()] = entry;
        }

        JsonObject file = new()
        {
            ["chainId"] = genesis.Chain.ChainId,
            ["pragueTime"] = genesis.Chain.PragueTime,
            ["osakaTime"] = genesis.Chain.OsakaTime,
            ["rollup"] = genesis.Rollup.ToString(),
            ["timing"] = new JsonObject
            {
                ["profile"] = timing.Profile.ToString(),
                ["genesis"] = timing.Genesis.ToUnixTimeSeconds(),
                ["slot"] = timing.Slot.TotalSeconds,
                ["l1Slot"] = timing.L1Slot.TotalSeconds,
                ["chunk"] = timing.Chunk.TotalSeconds,
                ["lead"] = timing.Lead.TotalSeconds,
                ["grace"] = timing.Grace.TotalSeconds,
                ["maxChunksPerSlot"] = timing.MaxChunksPerSlot,
                ["inclusionWindow"] = timing.InclusionWindow,
            },
            ["committee"] = new JsonObject
            {
                ["slotsPerEpoch"] = genesis.Committee.SlotsPerEpoch,
                ["size"] = genesis.Committee.CommitteeSize,
                ["validatorSetLag"] = genesis.Committee.ValidatorSetLag,
                ["randaoLag"] = genesis.Committee.RandaoLag,
                ["randao"] = genesis.Randao.ToString(),
                ["validators"] = new JsonArray([.. genesis.Validators.Select(validator => (JsonNode)validator.ToString())]),
            },
            ["gasLimit"] = genesis.GasLimit,
            ["fees"] = new JsonObject
            {
                ["initialBaseFee"] = genesis.Fees.InitialBaseFee.ToString(),
                ["minBaseFee"] = genesis.Fees.MinBaseFee.ToString(),
                ["elasticity"] = genesis.Fees.Elasticity,
                ["denominator"] = genesis.Fees.Denominator,
            },
            ["slotLimits"] = new JsonObject
            {
                ["gas"] = genesis.SlotLimits.Gas,
                ["dataBytes"] = genesis.SlotLimits.DataBytes,
                ["transactions"] = genesis.SlotLimits.Transactions,
            },
            ["maxTransactionsPerChunk"] = genesis.MaxTransactionsPerChunk,
            ["alloc"] = alloc,
        };
        if (genesis.SlotLimits.Blobs is { } blobs)
        {
            file["slotLimits"]!["blobs"] = blobs;
        }

        if (genesis.Backlog is { } backlog)
        {
            file["backlog"] = new JsonObject { ["maxSlots"] = backlog.MaxSlots, ["forcedAfter"] = backlog.ForcedAfter };
        }

        if (genesis.LongestRest is { } rest)
        {
            file["longestRest"] = rest.TotalSeconds;
        }

        if (genesis.WeighsProverGas)
        {
            file["weighsProverGas"] = true;
        }

        if (genesis.Fees.HasTarget)
        {
            file["fees"]!["target"] = true;
        }

        if (genesis.Fees.Vault is { } vault)
        {
            file["fees"]!["vault"] = vault.ToString();
        }

        if (genesis.Batches is { } batches)
        {
            file["batches"] = new JsonObject
            {
                ["interval"] = batches.Interval.TotalSeconds,
                ["lifetime"] = batches.Lifetime.TotalSeconds,
                ["maxBytes"] = batches.MaxBytes,
                ["producerBudget"] = batches.ProducerBudget,
                ["blsKeys"] = new JsonArray([.. batches.BlsKeys.Select(key => (JsonNode)Hex.Encode(key.Encode()))]),
            };
        }

        return file.ToJsonString(Indented) + "\n";
    }

    private static GenesisReading.Refused Refused(string fault) => new([fault]);

    private static GenesisConfig Read(JsonElement file)
    {
        GenesisConfig defaults = new()
        {
            Chain = new ChainConfig { ChainId = Number(Required(file, "chainId"), "chainId"), PragueTime = Time(file, "pragueTime"), OsakaTime = Time(file, "osakaTime") },
            Rollup = AddressOf(Required(file, "rollup"), "rollup"),
            Timing = Timing(Required(file, "timing")),
        };
        JsonElement? committee = Optional(file, "committee");
        JsonElement? fees = Optional(file, "fees");
        JsonElement? limits = Optional(file, "slotLimits");
        return defaults with
        {
            Committee = committee is { } drawn
                ? new CommitteeRules(
                    (int)Number(drawn, "slotsPerEpoch", (ulong)defaults.Committee.SlotsPerEpoch, int.MaxValue),
                    (int)Number(drawn, "size", (ulong)defaults.Committee.CommitteeSize, int.MaxValue),
                    (int)Number(drawn, "validatorSetLag", (ulong)defaults.Committee.ValidatorSetLag, int.MaxValue),
                    (int)Number(drawn, "randaoLag", (ulong)defaults.Committee.RandaoLag, int.MaxValue))
                : defaults.Committee,
            Validators = committee is { } members && Optional(members, "validators") is { ValueKind: JsonValueKind.Array } list
                ? [.. list.EnumerateArray().Select(validator => AddressOf(validator, "committee.validators"))]
                : [],
            Randao = committee is { } seeded && Optional(seeded, "randao") is { } randao ? HashOf(randao, "committee.randao") : default,
            GasLimit = Number(file, "gasLimit", defaults.GasLimit),
            Fees = fees is { } moved
                ? new FeeRules(
                    Optional(moved, "initialBaseFee") is { } initial ? Wei(initial, "fees.initialBaseFee") : defaults.Fees.InitialBaseFee,
                    Optional(moved, "minBaseFee") is { } least ? Wei(least, "fees.minBaseFee") : defaults.Fees.MinBaseFee,
                    Number(moved, "elasticity", defaults.Fees.Elasticity),
                    Number(moved, "denominator", defaults.Fees.Denominator))
                {
                    HasTarget = Optional(moved, "target") is { } target && Flag(target, "fees.target"),
                    Vault = Optional(moved, "vault") is { } vault ? AddressOf(vault, "fees.vault") : null,
                }
                : defaults.Fees,
            SlotLimits = limits is { } bound
                ? new SlotLimits(
                    Number(bound, "gas", defaults.SlotLimits.Gas),
                    Number(bound, "dataBytes", defaults.SlotLimits.DataBytes),
                    Number(bound, "transactions", defaults.SlotLimits.Transactions))
                {
                    Blobs = Optional(bound, "blobs") is null ? null : (int)Number(bound, "blobs", 0, int.MaxValue),
                }
                : defaults.SlotLimits,
            MaxTransactionsPerChunk = (int)Number(file, "maxTransactionsPerChunk", (ulong)defaults.MaxTransactionsPerChunk, int.MaxValue),
            Backlog = Optional(file, "backlog") is { } backlog
                ? new BacklogRules(
                    Number(Required(backlog, "maxSlots"), "backlog.maxSlots"),
                    Number(Required(backlog, "forcedAfter"), "backlog.forcedAfter"))
                : null,
            LongestRest = Seconds(file, "longestRest"),
            WeighsProverGas = Optional(file, "weighsProverGas") is { } weighs && Flag(weighs, "weighsProverGas"),
            Batches = Optional(file, "batches") is { } batches ? Batches(batches) : null,
            Accounts = Optional(file, "alloc") is { } alloc ? ReadAccounts(alloc) : [],
        };
    }

    private static BatchRules Batches(JsonElement batches)
    {
        BatchRules defaults = new();
        return new BatchRules
        {
            Interval = Seconds(batches, "interval") ?? defaults.Interval,
            Lifetime = Seconds(batches, "lifetime") ?? defaults.Lifetime,
            MaxBytes = (int)Number(batches, "maxBytes", (ulong)defaults.MaxBytes, int.MaxValue),
            ProducerBudget = (int)Number(batches, "producerBudget", (ulong)defaults.ProducerBudget, int.MaxValue),
            BlsKeys = Optional(batches, "blsKeys") switch
            {
                null => [],
                { ValueKind: JsonValueKind.Array } keys => [.. keys.EnumerateArray().Select(KeyOf)],
                _ => throw new FormatException("batches.blsKeys is no array."),
            },
        };

        static BlsKey KeyOf(JsonElement key) =>
            BlsKey.Decode(Data(key, "batches.blsKeys").Span) is Decoded<BlsKey>.Ok ok ? ok.Value : throw new FormatException("batches.blsKeys holds an invalid validator key.");
    }

    private static ConsensusTiming Timing(JsonElement timing)
    {
        string name = Text(Required(timing, "profile"), "timing.profile");
        if (!Enum.TryParse(name, ignoreCase: true, out TimingProfile profile) || !Enum.IsDefined(profile))
        {
            throw new FormatException($"timing.profile is '{name}', not one of {string.Join(", ", Enum.GetNames<TimingProfile>())}.");
        }

        ulong genesis = Number(Required(timing, "genesis"), "timing.genesis");
        if (genesis > 253_402_300_799)
        {
            throw new FormatException($"timing.genesis is {genesis}, after the year 9999.");
        }

        ConsensusTiming defaults = ConsensusTiming.WithDefaults(
            profile, DateTimeOffset.FromUnixTimeSeconds((long)genesis), Seconds(timing, "slot") ?? Missing("slot"), Seconds(timing, "l1Slot") ?? Missing("l1Slot"), Seconds(timing, "chunk") ?? Missing("chunk"));
        return defaults with
        {
            Lead = Seconds(timing, "lead") ?? defaults.Lead,
            Grace = Seconds(timing, "grace") ?? defaults.Grace,
            MaxChunksPerSlot = (int)Number(timing, "maxChunksPerSlot", (ulong)defaults.MaxChunksPerSlot, int.MaxValue),
            InclusionWindow = (int)Number(timing, "inclusionWindow", (ulong)defaults.InclusionWindow, int.MaxValue),
        };

        static TimeSpan Missing(string name) => throw new FormatException($"timing.{name} is missing.");
    }

    /// <summary>Reads the accounts of block 0.</summary>
    /// <param name="alloc">The value of <c>alloc</c>, as geth has it.</param>
    /// <returns>The accounts.</returns>
    /// <exception cref="FormatException">A value is wrong; the message names it.</exception>
    public static ImmutableArray<GenesisAccount> ReadAccounts(JsonElement alloc)
    {
        if (alloc.ValueKind != JsonValueKind.Object)
        {
            throw new FormatException("alloc is no object of addresses.");
        }

        ImmutableArray<GenesisAccount>.Builder accounts = ImmutableArray.CreateBuilder<GenesisAccount>();
        foreach (JsonProperty property in alloc.EnumerateObject())
        {
            string name = property.Name.StartsWith("0x", StringComparison.OrdinalIgnoreCase) ? property.Name : $"0x{property.Name}";
            if (!Address.TryParse(name, CultureInfo.InvariantCulture, out Address address))
            {
                throw new FormatException($"alloc holds '{property.Name}', which is not an address.");
            }

            JsonElement account = property.Value;
            ImmutableDictionary<UInt256, UInt256>? storage = null;
            if (Optional(account, "storage") is { } slots)
            {
                if (slots.ValueKind != JsonValueKind.Object)
                {
                    throw new FormatException($"alloc.{property.Name}.storage is no object of slots.");
                }

                storage = [];
                string place = $"alloc.{property.Name}.storage";
                foreach (JsonProperty slot in slots.EnumerateObject())
                {
                    UInt256 key = Word(slot.Name, $"A slot of {place}");
                    UInt256 value = slot.Value.ValueKind == JsonValueKind.String
                        ? Word(slot.Value.GetString()!, $"{place}.{slot.Name}")
                        : Wei(slot.Value, $"{place}.{slot.Name}");
                    storage = storage.GetValueOrDefault(key, value) != value
                        ? throw new FormatException($"{place} holds the slot {slot.Name} twice.")
                        : storage.Add(key, value);
                }
            }

            accounts.Add(new GenesisAccount(
                address,
                Optional(account, "balance") is { } balance ? Wei(balance, $"alloc.{property.Name}.balance") : UInt256.Zero,
                Optional(account, "nonce") is { } nonce ? Number(nonce, $"alloc.{property.Name}.nonce") : 0,
                Optional(account, "code") is { } code ? Data(code, $"alloc.{property.Name}.code") : default,
                storage));
        }

        return accounts.ToImmutable();
    }

    private static JsonElement Required(JsonElement parent, string name) => Optional(parent, name) ?? throw new FormatException($"{name} is missing.");

    private static JsonElement? Optional(JsonElement parent, string name) =>
        parent.ValueKind != JsonValueKind.Object ? throw new FormatException($"{name} is asked of something that is no object.")
        : parent.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value
        : null;

    private static string Text(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.String ? value.GetString()! : throw new FormatException($"{name} is no string.");

    private static bool Flag(JsonElement value, string name) =>
        value.ValueKind is JsonValueKind.True or JsonValueKind.False
            ? value.GetBoolean()
            : throw new FormatException($"{name} is {value.GetRawText()}, neither true nor false.");

    /// <summary>A fork that is named as null is never; one that is not named is in force from the start.</summary>
    private static ulong? Time(JsonElement parent, string name) =>
        !parent.TryGetProperty(name, out JsonElement value) ? 0 : value.ValueKind == JsonValueKind.Null ? null : Number(value, name);

    private static ulong Number(JsonElement parent, string name, ulong otherwise, ulong most = ulong.MaxValue)
    {
        ulong number = Optional(parent, name) is { } value ? Number(value, name) : otherwise;
        return number <= most ? number : throw new FormatException($"{name} is {number}, above {most}.");
    }

    private static ulong Number(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetUInt64(out ulong number) ? number
        : value.ValueKind == JsonValueKind.String && UInt256.TryParse(value.GetString(), out UInt256 text) && text.IsUInt64 ? (ulong)text
        : throw new FormatException($"{name} is {value.GetRawText()}, no whole number of 64 bits.");

    private static UInt256 Wei(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetUInt64(out ulong number) ? number
        : value.ValueKind == JsonValueKind.String && UInt256.TryParse(value.GetString(), out UInt256 text) ? text
        : throw new FormatException($"{name} is {value.GetRawText()}, no number of 256 bits, decimal or with 0x.");

    /// <summary>
    /// A slot or value of storage, which geth reads as hex bytes also without 0x. An odd number of digits is then
    /// refused, since it may be meant as decimal. A single digit is the same in both.
    /// </summary>
    private static UInt256 Word(string text, string name)
    {
        bool hasPrefix = text.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
        string digits = hasPrefix ? text[2..] : text;
        return (hasPrefix || digits.Length == 1 || digits.Length % 2 == 0)
            && UInt256.TryParse($"0x0{digits}", out UInt256 word)
                ? word
                : throw new FormatException($"{name} is '{text}'; write up to 64 hex digits after 0x.");
    }

    private static TimeSpan? Seconds(JsonElement parent, string name) => Optional(parent, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } value when value.TryGetDouble(out double seconds) && seconds is >= 0 and <= 86_400 => TimeSpan.FromMilliseconds(Math.Round(seconds * 1000)),
        { } other => throw new FormatException($"{name} is {other.GetRawText()}, no number of seconds up to a day."),
    };

    private static Address AddressOf(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.String && Address.TryParse(value.GetString(), CultureInfo.InvariantCulture, out Address address)
            ? address
            : throw new FormatException($"{name} is {value.GetRawText()}, no address.");

    private static Hash256 HashOf(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.String && Hash256.TryParse(value.GetString(), CultureInfo.InvariantCulture, out Hash256 hash)
            ? hash
            : throw new FormatException($"{name} is {value.GetRawText()}, no hash of 32 bytes.");

    private static Bytes Data(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.String && Hex.TryDecode(value.GetString(), out byte[] bytes) ? bytes : throw new FormatException($"{name} is no hexadecimal data.");
}
