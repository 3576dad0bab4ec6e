using System.Buffers.Binary;
using System.Text;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Ssz;
using static Cloud.Ethereum.Ssz.SszValue;

namespace Cloud.Protocol.Flashblocks;

/// <summary>The SSZ form of frames, and the hash that links them (docs/reference/status-api.md).</summary>
public static class FlashblockSsz
{
    // The limits of Ethereum's execution payload. The hash depends on them.
    private const int MaxBytes = 1 << 30;
    private const int MaxItems = 1 << 20;
    private const int MaxWithdrawals = 16;

    private static readonly FlashblockMetadata NoMetadata = new();

    /// <summary>The first four bytes of a frame, and <c>version</c> in JSON.</summary>
    internal static ReadOnlySpan<byte> Version => [0, 0, 0, 1];

    /// <summary>Writes a frame.</summary>
    public static byte[] Write(FlashblockFrame frame)
    {
        ArgumentNullException.ThrowIfNull(frame);
        return Frame(frame, frame.Metadata).Encode();
    }

    /// <summary>Writes the frame that ends a chunk: only the version and the payload's ID.</summary>
    public static byte[] WriteEnd(ulong payloadId) => [.. Version, .. BytesOf(payloadId)];

    /// <summary>The next frame's <see cref="FlashblockFrame.ParentFlashHash"/>.</summary>
    /// <remarks>Metadata counts as empty, because it differs between readers and between gateways.</remarks>
    public static Hash256 Hash(FlashblockFrame frame)
    {
        ArgumentNullException.ThrowIfNull(frame);
        return Frame(frame, NoMetadata).HashTreeRoot();
    }

    private static SszValue Frame(FlashblockFrame frame, FlashblockMetadata metadata) => Container(
        ByteVector(Version.ToArray()),
        ByteVector(BytesOf(frame.PayloadId)),
        Optional(frame.ParentFlashHash is { } parent ? Of(parent) : null),
        Number(frame.Index),
        Optional(frame.Base is { } fields ? Base(fields) : null),
        Diff(frame.Diff),
        Metadata(metadata),
        Optional(frame.Extension is { } signed ? Signed(signed) : null));

    private static SszValue Base(FlashblockBase fields) => Container(
        Of(fields.ParentBeaconBlockRoot),
        Of(fields.ParentHash),
        Of(fields.FeeRecipient),
        Of(fields.PrevRandao),
        Number(fields.BlockNumber),
        Number(fields.GasLimit),
        Number(fields.Timestamp),
        ByteList(fields.ExtraData.Memory, BlockHeader.MaxExtraDataLength),
        Wei(fields.BaseFeePerGas));

    private static SszValue Diff(FlashblockDiff diff) => Container(
        Of(diff.StateRoot),
        Of(diff.ReceiptsRoot),
        ByteVector(diff.LogsBloom.Span.ToArray()),
        Number(diff.GasUsed),
        Of(diff.BlockHash),
        List(diff.Transactions.Select(Of), MaxItems),
        List(
            diff.Withdrawals.Select(static one =>
                Container(Number(one.Index), Number(one.ValidatorIndex), Of(one.Address), Number(one.Amount))),
            MaxWithdrawals),
        Of(diff.WithdrawalsRoot),
        OptionalNumber(diff.BlobGasUsed));

    private static SszValue Metadata(FlashblockMetadata metadata) => Container(
        List(metadata.Accounts.Select(Account), MaxItems),
        List(metadata.Transactions.Select(Result), MaxItems),
        List(metadata.NewAccountBalances.Select(static one => Container(Of(one.Key), Wei(one.Value))), MaxItems),
        List(metadata.Receipts.Select(static one => Receipt(one.Key, one.Value)), MaxItems),
        ByteList(Encoding.UTF8.GetBytes(metadata.PreviousFlashblockId ?? ""), MaxBytes));

    private static SszValue Account(AccountMetadata account) => Container(
        Of(account.Address),
        Optional(Wei(account.Balance)),
        Number(account.Nonce),
        Optional(account.Code is { } code ? Of(code) : null),
        List(account.StorageSlots.Select(static slot => Container(Word(slot.Key), Word(slot.Value))), MaxItems));

    private static SszValue Result(TransactionMetadata result) => Container(
        Flag(result.Succeeded),
        Number(result.GasUsed),
        Optional(result.ContractAddress is { } contract ? Of(contract) : null));

    private static SszValue Receipt(Hash256 transaction, Receipt receipt) => Container(
        Of(transaction),
        Number((byte)receipt.Type),
        Flag(receipt.Succeeded),
        Number(receipt.CumulativeGasUsed),
        List(
            receipt.Logs.Select(static log =>
                Container(Of(log.Address), List(log.Topics.Select(Of), Log.MaxTopics), Of(log.Data))),
            MaxItems),
        OptionalNumber(receipt.DepositNonce),
        OptionalNumber(receipt.DepositReceiptVersion));

    private static SszValue Signed(FlashblockFrame.SignedPart signed) => Container(
        Number(signed.Context.ChainId),
        Of(signed.Context.Rollup),
        Number(signed.Slot),
        Of(signed.Producer),
        Number<ulong>(signed.Chunk),
        Number(signed.BlockNumber),
        Of(signed.Previous),
        Flag(signed.IsLast),
        Number(signed.EmittedAt),
        OptionalNumber(signed.Index),
        OptionalNumber((ulong?)signed.Transactions),
        ByteVector(signed.Signature.ToArray()));

    private static SszValue Of(Hash256 hash) => ByteVector(hash.ToArray());

    private static SszValue Of(Address address) => ByteVector(address.ToArray());

    private static SszValue Of(Bytes bytes) => ByteList(bytes.Memory, MaxBytes);

    private static SszValue Flag(bool isSet) => Number(isSet ? (byte)1 : (byte)0);

    private static SszValue OptionalNumber(ulong? value) => Optional(value is { } given ? Number(given) : null);

    private static SszValue Word(UInt256 value) => ByteVector(BytesOf(value));

    private static SszValue Wei(UInt256 value)
    {
        byte[] bytes = BytesOf(value);
        Array.Reverse(bytes);
        return ByteVector(bytes);
    }

    private static byte[] BytesOf(in UInt256 value)
    {
        byte[] bytes = new byte[UInt256.Length];
        value.WriteBigEndian(bytes);
        return bytes;
    }

    private static byte[] BytesOf(ulong payloadId)
    {
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, payloadId);
        return bytes;
    }
}
