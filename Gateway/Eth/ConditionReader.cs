using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Simulation;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Gateway.Eth;

/// <summary>Reads the options of a conditional transaction, or a bundle. The parameters keep the first fault.</summary>
/// <remarks>An unknown field that is set is a fault: a condition that is ignored costs its sender money.</remarks>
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
        (Bytes[] transactions, Hash256[] hashes) = ReadTransactions();
        HashSet<Hash256> reverting = [];
        foreach (JsonElement item in List("revertingTxHashes"))
        {
            Refuse(
                "revertingTxHashes",
                RpcValues.TryReadHash(item, out Hash256 hash) ?? (hashes.Contains(hash) ? null : $"txs lacks {hash}"));
            reverting.Add(hash);
        }

        ulong? block = SetBound("blockNumber");
        ulong last = SetBound("maxBlockNumber") ?? ulong.MaxValue;
        return (transactions, new Conditions
        {
            Stamp = stamp,
            MinBlock = Math.Max(block ?? 0, SetBound("minBlockNumber") ?? 0),
            MaxBlock = Math.Min(block ?? last, last),
            MinTimestamp = SetBound("minTimestamp") ?? 0,
            MaxTimestamp = SetBound("maxTimestamp") ?? ulong.MaxValue,
            Bundle = [.. hashes.Select(hash => new BundleMember(hash, reverting.Contains(hash)))],
        });
    }

    /// <summary>Reads a bundle to simulate, the state to run it on, and what it pretends of its block.</summary>
    public (Bytes[] Transactions, BlockReference State, BlockOverride Block) ReadSimulation()
    {
        // The EVM has no difficulty to show, and the node's own timeout holds.
        RefuseUnknown(
            "txs", "blockNumber", "stateBlockNumber", "timestamp", "coinbase", "gasLimit", "baseFee", "difficulty",
            "timeout");
        Refuse("transactionIndex", IsGiven("transactionIndex", out _) ? "a bundle runs after a whole block" : null);
        BlockReference state = BlockReference.Latest;
        if (IsGiven("stateBlockNumber", out JsonElement named))
        {
            if (named.ValueKind == JsonValueKind.Number)
            {
                state = new BlockReference.ByNumber(Bound("stateBlockNumber") ?? 0);
            }
            else
            {
                Refuse("stateBlockNumber", RpcValues.TryReadBlock(named, out state));
            }
        }

        Address? coinbase = null;
        if (IsGiven("coinbase", out JsonElement recipient))
        {
            Refuse("coinbase", RpcValues.TryReadAddress(recipient, out Address address));
            coinbase = address;
        }

        return (ReadTransactions().Raws, state, new BlockOverride
        {
            Number = SetBound("blockNumber"),
            Timestamp = SetBound("timestamp"),
            GasLimit = SetBound("gasLimit"),
            FeeRecipient = coinbase,
            BaseFeePerGas = IsGiven("baseFee", out JsonElement fee) ? Number("baseFee", fee) : default(UInt256?),
        });
    }

    private static UInt256 WordOf(in Hash256 hash) => UInt256.FromBigEndian(Hash256.AsSpan(in hash));

    /// <summary>Libraries send every field that they know, with its type's zero where the caller gave none.</summary>
    private static bool IsSet(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Array => value.GetArrayLength() > 0,
        JsonValueKind.Object => value.GetPropertyCount() > 0,
        JsonValueKind.Number => !value.TryGetUInt64(out ulong number) || number != 0,
        JsonValueKind.String => RpcValues.Text(value) is not { } text
            || text.AsSpan(text.StartsWith("0x", StringComparison.Ordinal) ? 2 : 0).ContainsAnyExcept('0', '-'),
        _ => value.ValueKind == JsonValueKind.True,
    };

    private (Bytes[] Raws, Hash256[] Hashes) ReadTransactions()
    {
        Bytes[] transactions = [.. List("txs").Select(item => Data("txs", item))];
        Hash256[] hashes = [.. transactions.Select(static raw => Keccak256.Hash(raw.Span))];
        if (hashes.Length == 0 || hashes.Distinct().Count() < hashes.Length)
        {
            Refuse("txs", "at least one transaction is expected, and none twice");
        }

        return (transactions, hashes);
    }

    private IEnumerable<KnownValue> ReadAccounts()
    {
        const string Name = "knownAccounts";
        if (!IsGiven(Name, out JsonElement accounts) || !IsSet(accounts))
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

    /// <summary>In a bundle, zero is no bound. In ERC-7796 it is one.</summary>
    private ulong? SetBound(string name) => IsGiven(name, out JsonElement value) && IsSet(value) ? Bound(name) : null;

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
        if (_options.ValueKind == JsonValueKind.Object && JsonFields.UnknownIn(_options, IsSet, known) is { } fault)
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
