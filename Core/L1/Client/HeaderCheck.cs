using System.Collections.Concurrent;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Client;

/// <summary>Checks that a header belongs to its hash, also after a fork that adds fields. Thread-safe.</summary>
/// <remarks>
/// A header with unknown fields cannot be hashed here. It is compared with the raw header where the endpoint serves
/// that, and with the other endpoints' answers where it does not. <see cref="L1HeadTracker"/> checks parent links in
/// every case.
/// </remarks>
internal sealed class HeaderCheck(IJsonRpc rpc)
{
    /// <summary>L1 blocks between two looks at whether the other endpoints have forked: an epoch.</summary>
    private const ulong ComparisonBlocks = 32;

    private readonly ConcurrentDictionary<string, bool> _lacksRawHeaders = [];
    private readonly Lock _gate = new();

    /// <summary>The earliest header of Amsterdam that was seen, and who showed it.</summary>
    private (L1Block Block, string Endpoint)? _amsterdam;
    private ulong _nextComparison;

    /// <summary>Checks a header that the endpoint has just given.</summary>
    /// <param name="header">The header.</param>
    /// <param name="isNewest">Whether it is the endpoint's newest block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<L1Block?> CheckAsync(
        L1Header header, bool isNewest, CancellationToken cancellationToken)
    {
        string endpoint = rpc.Endpoint;
        bool isComplete = header.IsComplete;
        L1Block block = header.ToBlock(isComplete);
        if (isNewest && block.Fork == L1Fork.Osaka && block.Number >= Volatile.Read(ref _nextComparison))
        {
            Volatile.Write(ref _nextComparison, block.Number + ComparisonBlocks);
            await RecordOthersForksAsync(block.Number, endpoint, cancellationToken).ConfigureAwait(false);
        }

        string? lie = isComplete ? FindForkSplit(block, endpoint)
            : header.UnknownFields.IsEmpty ? $"the header of block {block.Number} does not give its hash {block.Hash}"
            : await FindContradictionAsync(header, endpoint, cancellationToken).ConfigureAwait(false);
        return lie is null
            ? block
            : throw new L1Exception(new L1Failure.Lie(endpoint, lie));
    }

    private async Task RecordOthersForksAsync(ulong number, string endpoint, CancellationToken cancellationToken)
    {
        foreach ((string other, JsonElement answer) in await rpc
            .CallOthersAsync(endpoint, "eth_getBlockByNumber", [BlockTag.Of(number).Text, false], cancellationToken)
            .ConfigureAwait(false))
        {
            if (TryRead(answer) is { IsComplete: true } theirs && theirs.Fields.Number == number)
            {
                _ = FindForkSplit(theirs.ToBlock(isComplete: true), other);
            }
        }
    }

    /// <summary>Records a block of Amsterdam, or finds that a block should be one.</summary>
    /// <remarks>A node that was not upgraded follows another chain after the fork.</remarks>
    private string? FindForkSplit(L1Block block, string endpoint)
    {
        lock (_gate)
        {
            if (block.Fork == L1Fork.Amsterdam && block.Timestamp < (_amsterdam?.Block.Timestamp ?? ulong.MaxValue))
            {
                _amsterdam = (block, endpoint);
            }

            if (block.Fork != L1Fork.Osaka || _amsterdam is not var (first, witness)
                || (block.Timestamp < first.Timestamp && block.Number < first.Number))
            {
                return null;
            }

            if (witness == endpoint)
            {
                // The only witness of the fork has taken it back.
                _amsterdam = null;
                return null;
            }

            return $"its block {block.Number} lacks Amsterdam's fields, which block {first.Number} of {witness} has, "
                + "so it is on the other side of that fork and needs an upgrade";
        }
    }

    private async Task<string?> FindContradictionAsync(
        L1Header header, string endpoint, CancellationToken cancellationToken)
    {
        ulong number = header.Fields.Number;
        if (await ReadRawAsync(header.Hash, endpoint, cancellationToken).ConfigureAwait(false) is { } raw)
        {
            return header.IsPrefixOf(raw.Span) ? null : $"the header of block {number} differs from its raw header";
        }

        byte[] own = header.Encode();
        foreach ((string other, JsonElement answer) in await rpc
            .CallOthersAsync(endpoint, "eth_getBlockByHash", [header.Hash.ToString(), false], cancellationToken)
            .ConfigureAwait(false))
        {
            // An endpoint that lags has no such block yet, which contradicts nothing.
            if (TryRead(answer) is { } theirs && !own.AsSpan().SequenceEqual(theirs.Encode()))
            {
                return $"its header of block {number} differs from the one that {other} has under the same hash";
            }
        }

        return null;
    }

    private async Task<Bytes?> ReadRawAsync(Hash256 hash, string endpoint, CancellationToken cancellationToken)
    {
        if (_lacksRawHeaders.ContainsKey(endpoint))
        {
            return null;
        }

        try
        {
            JsonElement value =
                await rpc.CallAsync("debug_getRawHeader", [hash.ToString()], cancellationToken).ConfigureAwait(false);
            return value.ValueKind == JsonValueKind.String && Hex.TryDecode(value.GetString(), out byte[] raw)
                && raw.Length > 0
                    ? (Bytes?)raw
                    : default(Bytes?);
        }
        catch (L1Exception exception)
        {
            // Most providers keep the debug namespace closed, each in its own words.
            if (exception.Failure is L1Failure.Refused { IsTransient: false } or L1Failure.BadReply)
            {
                _lacksRawHeaders[endpoint] = true;
            }

            return null;
        }
    }

    private static L1Header? TryRead(JsonElement block)
    {
        try
        {
            return Json.Header(block);
        }
        catch (FormatException)
        {
            // It is null, or unreadable. The endpoint is judged for that when it is asked first.
            return null;
        }
    }
}
