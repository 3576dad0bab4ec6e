using System.Text.Json;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Subscriptions;

namespace Cloud.Gateway.Eth;

/// <summary>eth_subscribe and eth_unsubscribe.</summary>
/// <param name="hub">The subscriptions.</param>
/// <param name="options">Bounds.</param>
/// <param name="memory">What subscriptions count against.</param>
internal sealed class SubscriptionMethods(SubscriptionHub hub, RpcOptions options, ClientMemory memory)
{
    private const int SubscribeCost = 10;

    // As in go-ethereum.
    private const int MaxHashes = 200;

    // A hash in a set.
    private const int HashBytes = 64;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        new("eth_subscribe", 2, Subscribe) { Cost = SubscribeCost, NeedsConnection = true },
        new("eth_unsubscribe", 1, Unsubscribe) { NeedsConnection = true },
    ];

    private static SubscriptionKind? KindOf(string name) => name switch
    {
        "newHeads" => SubscriptionKind.NewHeads,
        "logs" => SubscriptionKind.Logs,
        "newPendingTransactions" => SubscriptionKind.PendingTransactions,
        "newFlashblocks" => SubscriptionKind.Flashblocks,
        "newFlashblockTransactions" => SubscriptionKind.FlashblockTransactions,
        "pendingLogs" => SubscriptionKind.PendingLogs,
        "brokenPromises" => SubscriptionKind.BrokenPromises,
        "transactionReceipts" => SubscriptionKind.Receipts,
        "syncing" => SubscriptionKind.Syncing,
        _ => null,
    };

    private static ValueTask<RpcError?> Unsubscribe(RpcCall call)
    {
        string id = call.Parameters.Text(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        if (!call.Session.Connection!.Subscriptions.Remove(id))
        {
            return new(RpcError.Server("subscription not found"));
        }

        call.Result.WriteBooleanValue(true);
        return default;
    }

    private ValueTask<RpcError?> Subscribe(RpcCall call)
    {
        RpcParameters parameters = call.Parameters;
        string name = parameters.Text(0);
        if (parameters.Error is { } error)
        {
            return new(error);
        }

        if (KindOf(name) is not { } kind)
        {
            return new(RpcError.InvalidParams($"no \"{name}\" subscription in eth namespace"));
        }

        (LogQuery? filter, bool isFull) = ReadArgument(parameters, kind);
        HashSet<Hash256>? hashes = kind == SubscriptionKind.Receipts ? ReadHashes(parameters) : null;
        if (parameters.Error is { } fault)
        {
            return new(fault);
        }

        ClientId client = call.Session.Client;
        long bytes = (filter?.Filter.Bytes ?? 0) + (HashBytes * (hashes?.Count ?? 0));
        if (memory.TryKeepFilter(client, bytes, out string refusal) is not { } share)
        {
            return new(RpcError.Limit(refusal));
        }

        IPushConnection connection = call.Session.Connection!;
        if (connection.Subscriptions.TryReserve() is not { } id)
        {
            share.Dispose();
            return new(RpcError.Limit($"too many subscriptions: at most {connection.Subscriptions.Limit} on one connection"));
        }

        // It begins before the response, so that a client misses nothing that it causes once it has the id.
        Subscriber subscriber = new(kind, id, connection, share, memory.Lease(client))
        {
            Client = client.Partition,
            Query = filter,
            IsFull = isFull,
            Transactions = hashes,
        };
        connection.Subscriptions.Fill(id, hub.Add(subscriber));
        call.Session.AfterResponse.Add(subscriber.Release);
        call.Result.WriteStringValue(id);
        return default;
    }

    private (LogQuery? Filter, bool IsFull) ReadArgument(RpcParameters parameters, SubscriptionKind kind)
    {
        JsonElement argument = parameters.Raw(1);
        switch (kind)
        {
            case SubscriptionKind.Logs or SubscriptionKind.PendingLogs:
                return (ReadFilter(parameters, argument), false);
            case SubscriptionKind.FlashblockTransactions when argument.ValueKind == JsonValueKind.Object:
                return (ReadFilter(parameters, argument), true);
            case SubscriptionKind.PendingTransactions or SubscriptionKind.FlashblockTransactions:
                return (null, parameters.Boolean(1, false));
            case SubscriptionKind.Receipts:
                return (null, false);
            default:
                if (parameters.Has(1)
                    && (argument.ValueKind != JsonValueKind.Object || argument.GetPropertyCount() > 0))
                {
                    parameters.Refuse(1, "no argument is expected");
                }

                return (null, false);
        }
    }

    private LogQuery ReadFilter(RpcParameters parameters, JsonElement argument)
    {
        string? malformed = LogFilterReader.TryRead(argument, options.MaxFilterItems, out LogQuery query);
        if ((malformed ?? query.FollowFault) is { } fault)
        {
            parameters.Refuse(1, fault);
        }

        return query;
    }

    /// <summary>Reads the filter of transactionReceipts; null stands for all transactions.</summary>
    private static HashSet<Hash256>? ReadHashes(RpcParameters parameters)
    {
        if (!parameters.Has(1) || parameters.Object(1) is not { ValueKind: JsonValueKind.Object } filter)
        {
            return null;
        }

        string? fault = JsonFields.UnknownIn(filter, "transactionHashes");
        JsonElement list = filter.Field("transactionHashes"u8);
        HashSet<Hash256> hashes = [];
        if (list.ValueKind == JsonValueKind.Array && list.GetArrayLength() <= MaxHashes)
        {
            foreach (JsonElement item in list.EnumerateArray())
            {
                string? wrong = RpcValues.TryReadHash(item, out Hash256 hash);
                fault ??= wrong is null ? null : $"transactionHashes: {wrong}";
                hashes.Add(hash);
            }
        }
        else if (list.ValueKind != JsonValueKind.Undefined)
        {
            fault ??= $"transactionHashes: an array of at most {MaxHashes} hashes is expected";
        }

        if (fault is not null)
        {
            parameters.Refuse(1, fault);
        }

        return hashes.Count > 0 ? hashes : null;
    }
}
