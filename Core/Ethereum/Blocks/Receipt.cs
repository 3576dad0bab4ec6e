using System.Collections.Immutable;
using Cloud.Ethereum.Rlp;
using Cloud.Ethereum.Transactions;

namespace Cloud.Ethereum.Blocks;

/// <summary>What a transaction did, as the receipts root commits to it (EIP-658, EIP-2718; for deposits the OP Stack specification from Canyon on).</summary>
public sealed record Receipt
{
    private readonly ImmutableArray<Log> _logs = [];
    private Bloom? _bloom;

    /// <summary>Type of the transaction.</summary>
    public required TransactionType Type { get; init; }

    /// <summary>Whether it ran to its end.</summary>
    public required bool Succeeded { get; init; }

    /// <summary>Gas used in the block up to and including this transaction.</summary>
    public required ulong CumulativeGasUsed { get; init; }

    /// <summary>Events in order; none where it failed.</summary>
    public ImmutableArray<Log> Logs
    {
        get => PackedLogs?.Decode() ?? _logs;
        init
        {
            (LogCount, LogBytes) = (value.Length, 0);
            foreach (Log log in value)
            {
                LogBytes += log.Size;
            }

            bool isLong = LogBytes >= PackedLogs.LeastBytes;
            _logs = isLong ? [] : value;
            PackedLogs = isLong ? new PackedLogs(value) : null;

            // A copy made by `with` must not keep the filter of other logs.
            _bloom = isLong ? Bloom.Of(value.AsSpan()) : null;
        }
    }

    /// <summary>The logs, if they are long; else null.</summary>
    internal PackedLogs? PackedLogs { get; private init; }

    /// <summary>How many logs there are. Asking does not read them.</summary>
    internal int LogCount { get; private init; }

    /// <summary>About the bytes of memory that the logs take as objects.</summary>
    internal long LogBytes { get; private init; }

    /// <summary>The sender's nonce when the deposit ran; null for every other type.</summary>
    public ulong? DepositNonce { get; init; }

    /// <summary>Version of the deposit's receipt, 1 since Canyon; null for every other type.</summary>
    public ulong? DepositReceiptVersion { get; init; }

    /// <summary>Filter over <see cref="Logs"/>.</summary>
    public Bloom Bloom => _bloom ??= Bloom.Of(Logs.AsSpan());

    /// <summary>Writes the envelope that the receipts root commits to.</summary>
    /// <param name="writer">Where to.</param>
    public void WriteEnvelope(RlpWriter writer)
    {
        if (Type != TransactionType.Legacy)
        {
            writer.WriteRaw((byte)Type);
        }

        int list = writer.BeginList();
        writer.Write(Succeeded);
        writer.Write(CumulativeGasUsed);
        writer.Write(Bloom.Span);
        if (PackedLogs is { } packed)
        {
            writer.WriteRaw(packed.Read());
        }
        else
        {
            Log.WriteList(writer, _logs.AsSpan());
        }

        if (DepositNonce is { } nonce)
        {
            writer.Write(nonce);
            if (DepositReceiptVersion is { } version)
            {
                writer.Write(version);
            }
        }

        writer.EndList(list);
    }

    /// <summary>The envelope that the receipts root commits to.</summary>
    /// <returns>An array of its own.</returns>
    public byte[] Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        WriteEnvelope(writer);
        return writer.ToArray();
    }

    /// <summary>Decodes an envelope. Total: never throws.</summary>
    /// <param name="raw">The envelope.</param>
    /// <param name="receipt">The receipt; null where it is refused.</param>
    /// <returns>What is wrong, or null.</returns>
    public static BlockRefusal? TryDecode(ReadOnlySpan<byte> raw, out Receipt? receipt)
    {
        receipt = null;
        if (raw.IsEmpty)
        {
            return new BlockRefusal.Malformed("receipt", RlpError.Truncated);
        }

        TransactionType type = raw[0] >= 0xc0 ? TransactionType.Legacy : (TransactionType)raw[0];
        if (raw[0] < 0xc0 && type is not (TransactionType.AccessList or TransactionType.DynamicFee or TransactionType.SetCode or TransactionType.Deposit))
        {
            return new BlockRefusal.UnknownReceiptType(raw[0]);
        }

        RlpReader outer = new(type == TransactionType.Legacy ? raw : raw[1..]);
        if (!outer.TryReadList(out RlpReader fields) || !outer.TryEnd())
        {
            return new BlockRefusal.Malformed("receipt", outer.Error);
        }

        if (!fields.TryReadBoolean(out bool succeeded))
        {
            return new BlockRefusal.Malformed("status", fields.Error);
        }

        if (!fields.TryReadUInt64(out ulong gas))
        {
            return new BlockRefusal.Malformed("cumulativeGasUsed", fields.Error);
        }

        if (!fields.TryReadExactly(Bloom.Length, out ReadOnlySpan<byte> bloom))
        {
            return new BlockRefusal.Malformed("logsBloom", fields.Error);
        }

        if (!Log.TryReadList(ref fields, out ImmutableArray<Log> logs, out RlpError error))
        {
            return new BlockRefusal.Malformed("logs", error);
        }

        ulong nonce = 0;
        ulong version = 0;
        bool hasNonce = type == TransactionType.Deposit && !fields.IsAtEnd;
        if (hasNonce && !fields.TryReadUInt64(out nonce))
        {
            return new BlockRefusal.Malformed("depositNonce", fields.Error);
        }

        bool hasVersion = hasNonce && !fields.IsAtEnd;
        if (hasVersion && !fields.TryReadUInt64(out version))
        {
            return new BlockRefusal.Malformed("depositReceiptVersion", fields.Error);
        }

        if (!fields.TryEnd())
        {
            return new BlockRefusal.Malformed("receipt", fields.Error);
        }

        Receipt decoded = new()
        {
            Type = type,
            Succeeded = succeeded,
            CumulativeGasUsed = gas,
            Logs = logs,
            DepositNonce = hasNonce ? nonce : null,
            DepositReceiptVersion = hasVersion ? version : null,
        };
        if (!decoded.Bloom.Span.SequenceEqual(bloom))
        {
            return new BlockRefusal.Mismatch("logsBloom");
        }

        receipt = decoded;
        return null;
    }

    /// <inheritdoc/>
    public bool Equals(Receipt? other) =>
        other is not null && Type == other.Type && Succeeded == other.Succeeded && CumulativeGasUsed == other.CumulativeGasUsed
        && DepositNonce == other.DepositNonce && DepositReceiptVersion == other.DepositReceiptVersion && Logs.AsSpan().SequenceEqual(other.Logs.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Type, Succeeded, CumulativeGasUsed, LogCount, DepositNonce);
}
