using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Tries;
using Cloud.Settlement.JsonRpc;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.Withdrawals;

/// <summary>Proves a withdrawal against an output on L1, with what an L2 node still has.</summary>
/// <remarks>
/// The message passer's storage only grows, so every later output has the withdrawal too, and any state with the same
/// storage root serves for an output. Where the node has no such state, the storage is rebuilt from the message
/// passer's logs, which pruning keeps.
/// </remarks>
/// <param name="portal">The portal on L1.</param>
/// <param name="rpc">The L2's JSON-RPC.</param>
internal sealed class WithdrawalProver(PortalReader portal, IJsonRpc rpc)
{
    private const ulong BlocksPerQuery = 10_000;
    private const long PrunedCode = 4444;

    private readonly L1Client _l2 = new(rpc);

    /// <summary>Makes the portal's calldata.</summary>
    /// <param name="withdrawal">The withdrawal.</param>
    /// <param name="first">Index of an output that has it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    internal async Task<L1Result<Bytes>> ProveAsync(
        Withdrawal withdrawal, ulong first, CancellationToken cancellationToken)
    {
        if (!(await portal.CountOutputsAsync(cancellationToken).ConfigureAwait(false))
            .TryGet(out ulong count, out L1Failure? failure))
        {
            return new L1Result<Bytes>.Failed(failure);
        }

        Output? oldest = null;
        foreach (ulong index in count > first + 1 ? [first, count - 1] : (ulong[])[first])
        {
            if (!(await ReadOutputAsync(index, cancellationToken).ConfigureAwait(false))
                .TryGet(out Output? output, out failure))
            {
                continue;
            }

            oldest ??= output;
            foreach (string block in (string[])[BlockTag.Of(output.Block).Text, "proven", "latest"])
            {
                if (await ReadProofAsync(withdrawal, block, cancellationToken).ConfigureAwait(false)
                    is var (root, nodes) && output.With(root) is { } found)
                {
                    return new L1Result<Bytes>.Ok(PortalCalls.Prove(withdrawal, found, nodes));
                }
            }
        }

        return oldest is null
            ? new L1Result<Bytes>.Failed(failure!)
            : await ProveFromLogsAsync(withdrawal, oldest, cancellationToken).ConfigureAwait(false);
    }

    private static JsonElement Field(JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out JsonElement value)
            ? value
            : default;

    private static Hash256? HashOf(JsonElement element) =>
        element.ValueKind == JsonValueKind.String && Hash256.TryParse(element.GetString(), null, out Hash256 hash)
            ? hash
            : null;

    private static Bytes BytesOf(JsonElement element) =>
        element.ValueKind == JsonValueKind.String && Hex.TryDecode(element.GetString(), out byte[] bytes) ? bytes : [];

    private async Task<L1Result<Output>> ReadOutputAsync(ulong index, CancellationToken cancellationToken)
    {
        if (!(await portal.FindOutputAsync(index, cancellationToken).ConfigureAwait(false))
            .TryGet(out (Hash256 Root, ulong Block)? kept, out L1Failure? failure))
        {
            return new L1Result<Output>.Failed(failure);
        }

        if (kept is not { } known)
        {
            return Missing<Output>("eth_call", $"there is no output {index} on L1");
        }

        string number = BlockTag.Of(known.Block).Text;
        L1Result<JsonElement> answer = await rpc
            .CallAsync("eth_getBlockByNumber", new JsonArray(number, false), cancellationToken).ConfigureAwait(false);
        if (!answer.TryGet(out _, out failure) && failure is L1Failure.Refused { Code: PrunedCode })
        {
            answer = await rpc
                .CallAsync("eth_getHeaderByNumber", new JsonArray(number), cancellationToken).ConfigureAwait(false);
        }

        return answer.Map<Output>(header =>
            HashOf(Field(header, "stateRoot")) is { } stateRoot && HashOf(Field(header, "hash")) is { } hash
                ? new L1Result<Output>.Ok(new Output(index, known.Block, known.Root, stateRoot, hash))
                : Missing<Output>("eth_getBlockByNumber", $"block {known.Block} is missing"));
    }

    /// <summary>The storage root after a block and the withdrawal's proof; null where the node has none.</summary>
    private async Task<(Hash256 Root, ImmutableArray<Bytes> Nodes)?> ReadProofAsync(
        Withdrawal withdrawal, string block, CancellationToken cancellationToken)
    {
        JsonArray slots = [(JsonNode)PassedMessages.SlotOf(withdrawal.Hash).ToString()];
        JsonArray parameters = new(Withdrawal.MessagePasser.ToString(), slots, block);
        if (!(await rpc.CallAsync("eth_getProof", parameters, cancellationToken).ConfigureAwait(false))
                .TryGet(out JsonElement proof, out _)
            || HashOf(Field(proof, "storageHash")) is not { } root
            || Field(proof, "storageProof") is not { ValueKind: JsonValueKind.Array } storage
            || Field(storage.EnumerateArray().FirstOrDefault(), "proof") is not { ValueKind: JsonValueKind.Array } path)
        {
            return null;
        }

        ImmutableArray<Bytes> nodes =
        [
            .. path.EnumerateArray().Select(BytesOf),
        ];
        Hash256 key = PassedMessages.KeyOf(withdrawal.Hash);
        return TrieProof.TryFollow(in root, Hash256.AsSpan(in key), nodes.AsSpan(), out byte[] value)
            && value is [1] ? (root, nodes) : null;
    }

    private async Task<L1Result<Bytes>> ProveFromLogsAsync(
        Withdrawal withdrawal, Output output, CancellationToken cancellationToken)
    {
        List<Hash256> hashes = [];
        for (ulong from = 0; from <= output.Block; from += BlocksPerQuery)
        {
            LogFilter filter = new(Withdrawal.MessagePasser, from, Math.Min(output.Block, from + BlocksPerQuery - 1));
            if (!(await _l2.GetLogsAsync(filter, cancellationToken).ConfigureAwait(false))
                .TryGet(out ImmutableArray<L1Log> logs, out L1Failure? failure))
            {
                return new L1Result<Bytes>.Failed(failure is L1Failure.Refused { Code: PrunedCode }
                    ? new L1Failure.Unavailable(
                        $"The L2 node has pruned the state and the logs of block {output.Block}. Try again when the "
                        + "next output is on L1, or ask a node that keeps all blocks.")
                    : failure);
            }

            hashes.AddRange(logs.Select(Withdrawal.Read).OfType<Withdrawal>().Select(static passed => passed.Hash));
        }

        PassedMessages messages = new(hashes);
        return output.With(messages.Root) is not { } found
            ? Missing<Bytes>(
                "eth_getLogs", $"the withdrawals up to block {output.Block} are not those that L1 has proven")
            : messages.Prove(withdrawal.Hash) is { } proof
                ? new L1Result<Bytes>.Ok(PortalCalls.Prove(withdrawal, found, proof))
                : Missing<Bytes>(
                    "eth_getLogs", $"withdrawal {withdrawal.Hash} is not among those up to block {output.Block}");
    }

    private L1Result<T>.Failed Missing<T>(string method, string what) =>
        new(new L1Failure.BadReply(_l2.Endpoint, method, what));

    /// <summary>An output on L1, with what the L2 says of its block.</summary>
    private sealed record Output(ulong Index, ulong Block, Hash256 Root, Hash256 StateRoot, Hash256 BlockHash)
    {
        /// <summary>The whole output; null where it has another storage root.</summary>
        public WithdrawalOutput? With(Hash256 storageRoot)
        {
            WithdrawalOutput output = new(Index, Block, StateRoot, storageRoot, BlockHash);
            return output.Root == Root ? output : null;
        }
    }
}
