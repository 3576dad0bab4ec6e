using System.Text.Json;
using Cloud.Execution.Inclusion;
using Cloud.Gateway.JsonRpc;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Gateway.Eth;

/// <summary>Reads the options of a conditional transaction, or a bundle. The parameters keep the first fault.</summary>
/// <remarks>An unknown field is a fault, because a condition that is ignored costs its sender money.</remarks>
internal sealed class ConditionReader(RpcParameters parameters, int position, ulong stamp)
{
    private readonly JsonElement _options = parameters.Object(position);

    /// <summary>The limit that the request exceeds; null for none.</summary>
    public RpcError? Excess { get; private set; }

    /// <summary>Reads the options of ERC-7796.</summary>
    public Conditions ReadOptions()
    {
        RefuseUnknown(
            "knownAccounts", "blockNumberMin", "blockNumberMax", "timestampMin", "timestampMax", "paysCoinbase");
        KnownValue[] known = [.. ReadAccounts().Take(Conditions.MaxKnown + 1)];
        if (known.Length > Conditions.MaxKnown)
        {
            Excess = RpcError.Limit($"limit exceeded: knownAccounts may have {Conditions.MaxKnown} values");
        }

        return new Conditions
        {
            Stamp = stamp,
            MinBlock = Bound("blockNumberMin") ?? 0,
            MaxBlock = Bound("blockNumberMax") ?? ulong.MaxValue,
            MinTimestamp = Bound("timestampMin") ?? 0,
            MaxTimestamp = Bound("timestampMax") ?? ulong.MaxValue,
            PaysCoinbase = IsGiven("paysCoinbase", out JsonElement pays) ? Number("paysCoinbase", pays) : default,
            Known = [.. known],
        };
    }

    /// <summary>Reads a bundle, in the form of L1's relays or of the OP stack's builder.</summary>
    public (Bytes[] Transactions, Conditions Conditions) ReadBundle()
    {
        RefuseUnknown(
            "txs", "revertingTxHashes", "blockNumber", "minBlockNumber", "maxBlockNumber", "minTimestamp",
            "maxTimestamp");
        Bytes[] transactions = [.. List("txs").Select(item => Data("txs", item))];
        Hash256[] hashes = [.. transactions.Select(static raw => Keccak256.Hash(raw.Span))];
        if (hashes.Length == 0 || hashes.Distinct().Count() < hashes.Length)
        {
            Refuse("txs", "at least one transaction is expected, and none twice");
        }

        HashSet<Hash256> reverting = [];
        foreach (JsonElement item in List("revertingTxHashes"))
        {
            Refuse(
                "revertingTxHashes",
                RpcValues.TryReadHash(item, out Hash256 hash) ?? (hashes.Contains(hash) ? null : $"txs lacks {hash}"));
            reverting.Add(hash);
        }

        // Clients of L1's relays send 0 for a bound that they do not set.
        ulong? block = Bound("blockNumber") is > 0 and var only ? only : null;
        ulong last = Bound("maxBlockNumber") ?? ulong.MaxValue;
        return (transactions, new Conditions
        {
            Stamp = stamp,
            MinBlock = Math.Max(block ?? 0, Bound("minBlockNumber") ?? 0),
            MaxBlock = Math.Min(block ?? last, last),
            MinTimestamp = Bound("minTimestamp") ?? 0,
            MaxTimestamp = Bound("maxTimestamp") is > 0 and var latest ? latest : ulong.MaxValue,
            Bundle = [.. hashes.Select(hash => new BundleMember(hash, reverting.Contains(hash)))],
        });
    }

    private static UInt256 WordOf(in Hash256 hash) => UInt256.FromBigEndian(Hash256.AsSpan(in hash));

    private IEnumerable<KnownValue> ReadAccounts()
    {
        const string Name = "knownAccounts";
        if (!IsGiven(Name, out JsonElement accounts))
        {
            yield break;
        }

        if (accounts.ValueKind != JsonValueKind.Object)
        {
            Refuse(Name, "an object is expected");
            yield break;
        }

        foreach (JsonProperty account in accounts.EnumerateObject())
        {
            Refuse(Name, Address.TryParse(account.Name, null, out Address address) ? null : "a key is no address");
            if (account.Value.ValueKind != JsonValueKind.Object)
            {
                Refuse(Name, RpcValues.TryReadHash(account.Value, out Hash256 root));
                yield return new KnownValue(address, KnownPart.StorageRoot, WordOf(in root));
                continue;
            }

            foreach (JsonProperty part in account.Value.EnumerateObject())
            {
                yield return part.Name.ToUpperInvariant() switch
                {
                    "BALANCE" => new(address, KnownPart.Balance, Number(Name, part.Value)),
                    "NONCE" => new(address, KnownPart.Nonce, Number(Name, part.Value)),
                    "CODE" => new(address, KnownPart.CodeHash, WordOf(Keccak256.Hash(Data(Name, part.Value).Span))),
                    _ => new(address, KnownPart.Slot, Number(Name, part.Value), Slot(Name, part.Name)),
                };
            }
        }
    }

    private JsonElement[] List(string name)
    {
        if (!IsGiven(name, out JsonElement list))
        {
            return [];
        }

        if (list.ValueKind != JsonValueKind.Array)
        {
            Refuse(name, "an array is expected");
            return [];
        }

        if (list.GetArrayLength() > Conditions.MaxBundle)
        {
            Excess = RpcError.Limit($"limit exceeded: a bundle may have {Conditions.MaxBundle} transactions");
            return [];
        }

        return [.. list.EnumerateArray()];
    }

    private ulong? Bound(string name)
    {
        if (!IsGiven(name, out JsonElement element))
        {
            return null;
        }

        UInt256 bound = Number(name, element);
        Refuse(name, bound.IsUInt64 ? null : "the number has more than 64 bits");
        return (ulong)bound;
    }

    /// <summary>Clients differ: some send quantities, and some plain numbers.</summary>
    private UInt256 Number(string name, JsonElement element)
    {
        if (element.ValueKind == JsonValueKind.Number && element.TryGetUInt64(out ulong plain))
        {
            return plain;
        }

        Refuse(name, RpcValues.TryReadUInt256(element, out UInt256 value));
        return value;
    }

    private UInt256 Slot(string name, string key)
    {
        Refuse(name, RpcValues.TryReadSlot(JsonSerializer.SerializeToElement(key), out UInt256 slot));
        return slot;
    }

    private Bytes Data(string name, JsonElement element)
    {
        Refuse(name, RpcValues.TryReadBytes(element, out Bytes data));
        return data;
    }

    private bool IsGiven(string name, out JsonElement value) =>
        (value = _options.Field(System.Text.Encoding.ASCII.GetBytes(name))).ValueKind != JsonValueKind.Undefined;

    private void RefuseUnknown(params ReadOnlySpan<string> known)
    {
        if (_options.ValueKind == JsonValueKind.Object && JsonFields.UnknownIn(_options, known) is { } fault)
        {
            parameters.Refuse(position, fault);
        }
    }

    private void Refuse(string name, string? fault)
    {
        if (fault is not null)
        {
            parameters.Refuse(position, $"{name}: {fault}");
        }
    }
}
