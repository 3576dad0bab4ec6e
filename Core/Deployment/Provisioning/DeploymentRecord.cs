using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Storage;

namespace Cloud.Deployment.Provisioning;

/// <summary>
/// What an unfinished deployment has decided. With it a later run builds the same requests again, and the
/// <see cref="SendJournal"/> beside it knows which of them were paid for.
/// </summary>
/// <param name="L1ChainId">The L1 that it was begun on.</param>
/// <param name="Payer">Who began it. The factory obeys nobody else.</param>
internal sealed record DeploymentRecord(ulong L1ChainId, Address Payer)
{
    internal const string FileName = "deploying.json";
    internal const string JournalFileName = "deploying.transactions";

    /// <summary>The version of its contracts. Parts of two versions do not fit each other.</summary>
    internal ulong Version { get; init; } = RollupCalls.Version;

    internal IRollupContract Contract => ContractVersions.Of(Version);

    /// <summary>The L2's chain id, which may have been drawn; null in the record of an earlier release.</summary>
    internal ulong? ChainId { get; init; }

    /// <summary>
    /// Wei for the publisher and the keeper each, and for the prover key. They are paid before <see cref="Plan"/> is
    /// fixed. Null in the record of an earlier release.
    /// </summary>
    internal (UInt256 Each, UInt256 Prover)? KeyFunds { get; init; }

    /// <summary>How many steps were seen mined.</summary>
    internal int MinedSteps { get; init; }

    /// <summary>The transaction of the last of them.</summary>
    internal Hash256 LastMined { get; init; }

    /// <summary>Start of slot 0 in Unix seconds; null until a contract needs it.</summary>
    internal long? Genesis { get; init; }

    /// <summary>Base fee of block 0 in wei, by L1's prices; null until a contract needs the block's hash.</summary>
    internal ulong? InitialBaseFee { get; init; }

    /// <summary>
    /// Whether block 0 has reverting code at the OP Stack's vacant addresses. A deployment that an earlier release
    /// began may have paid for contracts that hold the hash of a block without it.
    /// </summary>
    internal bool FillsReserved { get; init; } = true;

    /// <summary>The same for the predeploy Simple7702Account.</summary>
    internal bool HasAccount7702 { get; init; } = true;

    /// <summary>
    /// Hash of the parameters, keys and deposits that were fixed together with <see cref="Genesis"/>.
    /// </summary>
    internal Hash256 Plan { get; init; }

    /// <summary>Calldata of the registrations so far. A remote signer need not give the same signature twice.</summary>
    internal ImmutableArray<Bytes> Registrations { get; init; } = [];

    /// <summary>The validators' BLS keys so far, for the same reason: the published genesis file has them.</summary>
    internal ImmutableArray<BlsKey> BlsKeys { get; init; } = [];

    /// <summary>Reads the record of a folder; null where it has none.</summary>
    internal static DeploymentRecord? Load(string folder)
    {
        string file = Path.Combine(folder, FileName);
        if (!File.Exists(file))
        {
            return null;
        }

        try
        {
            using JsonDocument document = JsonDocument.Parse(DurableFile.Read(file));
            JsonElement json = document.RootElement;
            JsonElement genesis = json.GetProperty("genesis");
            return new(json.GetProperty("l1ChainId").GetUInt64(), Address.Parse(Text(json.GetProperty("payer"))))
            {
                Version = json.TryGetProperty("version", out JsonElement version)
                    ? version.GetUInt64()
                    : ContractVersions.Oldest(static one => one.IsGoverned).Version,
                ChainId = json.TryGetProperty("chainId", out JsonElement id) && id.ValueKind != JsonValueKind.Null
                    ? id.GetUInt64()
                    : null,
                KeyFunds = json.TryGetProperty("keyFunds", out JsonElement funds)
                    && funds.ValueKind != JsonValueKind.Null
                        ? (UInt256.Parse(Text(funds[0])), UInt256.Parse(Text(funds[1])))
                        : null,
                MinedSteps = json.GetProperty("minedSteps").GetInt32(),
                LastMined = Hash256.Parse(Text(json.GetProperty("lastMined"))),
                Genesis = genesis.ValueKind == JsonValueKind.Null ? null : genesis.GetInt64(),
                InitialBaseFee =
                    json.TryGetProperty("initialBaseFee", out JsonElement fee) && fee.ValueKind != JsonValueKind.Null
                        ? fee.GetUInt64()
                        : null,
                FillsReserved = genesis.ValueKind == JsonValueKind.Null
                    || (json.TryGetProperty("fillsReserved", out JsonElement fills) && fills.GetBoolean()),
                HasAccount7702 = genesis.ValueKind == JsonValueKind.Null
                    || (json.TryGetProperty("hasAccount7702", out JsonElement has) && has.GetBoolean()),
                Plan = Hash256.Parse(Text(json.GetProperty("plan"))),
                Registrations = [.. json.GetProperty("registrations").EnumerateArray().Select(Text)
                    .Select(hex => Bytes.FromHex(hex))],
                BlsKeys =
                    json.TryGetProperty("blsKeys", out JsonElement keys) ? [.. keys.EnumerateArray().Select(Key)] : [],
            };
        }
        catch (Exception exception) when (exception is JsonException or FormatException or InvalidOperationException
            or KeyNotFoundException or IndexOutOfRangeException)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                file,
                $"The record of the unfinished deployment is damaged: {exception.Message}",
                "Put the original file back, or deploy anew into another data folder.",
                exception);
        }

        static string Text(JsonElement value) => value.GetString() ?? throw new FormatException("A value is null.");

        static BlsKey Key(JsonElement value) => BlsKey.Decode(Bytes.FromHex(Text(value)).Span) is Decoded<BlsKey>.Ok ok
            ? ok.Value
            : throw new FormatException("A BLS key is invalid.");
    }

    /// <summary>Removes the record, and the journal after it.</summary>
    internal static void Delete(string folder)
    {
        foreach (string file in (string[])[Path.Combine(folder, FileName), Path.Combine(folder, JournalFileName)])
        {
            try
            {
                File.Delete(file);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                throw StorageException.From(file, exception);
            }
        }
    }

    internal void Save(string folder)
    {
        JsonObject json = new()
        {
            ["l1ChainId"] = L1ChainId,
            ["payer"] = Payer.ToString(),
            ["version"] = Version,
            ["chainId"] = ChainId,
            ["keyFunds"] = KeyFunds is var (each, prover) ? new JsonArray($"{each}", $"{prover}") : null,
            ["minedSteps"] = MinedSteps,
            ["lastMined"] = LastMined.ToString(),
            ["genesis"] = Genesis,
            ["initialBaseFee"] = InitialBaseFee,
            ["fillsReserved"] = FillsReserved,
            ["hasAccount7702"] = HasAccount7702,
            ["plan"] = Plan.ToString(),
            ["registrations"] = new JsonArray([.. Registrations.Select(call => JsonValue.Create(call.ToString()))]),
            ["blsKeys"] = new JsonArray([.. BlsKeys.Select(static key => JsonValue.Create(Hex.Encode(key.Encode())))]),
        };
        DurableFile.Write(Path.Combine(folder, FileName), JsonSerializer.SerializeToUtf8Bytes(json));
    }
}
