using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Watching;

/// <summary>The fields of the records in a <see cref="WatchLog"/>.</summary>
internal static class WatchCodec
{
    internal static void WriteRef(this BinaryWriter writer, L1BlockRef block)
    {
        writer.Write(block.Number);
        writer.WriteHash(block.Hash);
    }

    internal static L1BlockRef ReadRef(this BinaryReader reader) => new(reader.ReadUInt64(), reader.ReadHash());

    internal static void WritePosted(this BinaryWriter writer, PostedCheckpoint posted)
    {
        writer.Write(posted.Number);
        writer.WriteHash(posted.Record.PayloadHash);
        writer.WriteHash(posted.Record.BlobsHash);
        writer.Write(posted.Record.Slot);
        writer.Write(posted.Record.DepositCount);
        writer.WriteRef(posted.Block);
        writer.Write(posted.Timestamp);
        writer.WriteHash(posted.Transaction);
    }

    internal static PostedCheckpoint ReadPosted(this BinaryReader reader) => new(
        reader.ReadUInt64(),
        new CheckpointRecord(reader.ReadHash(), reader.ReadHash(), reader.ReadUInt64(), reader.ReadUInt64()),
        reader.ReadRef(),
        reader.ReadUInt64(),
        reader.ReadHash());

    internal static byte[] Encode(LoggedBlock block) => RecordFields.Encode(writer =>
    {
        L1Block header = block.Header;
        writer.Write(header.Number);
        writer.WriteHash(header.Hash);
        writer.WriteHash(header.ParentHash);
        writer.Write(header.Timestamp);
        writer.WriteUInt256(header.BaseFeePerGas);
        writer.Write(header.GasLimit);
        writer.Write(header.BlobGasUsed);
        writer.Write(header.ExcessBlobGas);
        writer.WriteData(header.LogsBloom.Span);
        writer.WriteHash(header.ReceiptsRoot);
        writer.Write((int)header.Fork);
        writer.Write(header.UnknownFields);
        writer.WriteList(block.Logs, static (fields, log) =>
        {
            fields.WriteAddress(log.Address);
            fields.WriteList(log.Topics, RecordFields.WriteHash);
            fields.WriteData(log.Data.Span);
            fields.WriteHash(log.TransactionHash);
            fields.Write(log.Index);
        });
        writer.Write(block.Ordinal);
    });

    internal static LoggedBlock DecodeBlock(byte[] value) => RecordFields.Decode(value, static reader =>
    {
        L1Block header = new(
            reader.ReadUInt64(),
            reader.ReadHash(),
            reader.ReadHash(),
            reader.ReadUInt64(),
            reader.ReadUInt256(),
            reader.ReadUInt64(),
            reader.ReadUInt64(),
            reader.ReadUInt64())
        {
            LogsBloom = Bloom.FromBytes(reader.ReadData()),
            ReceiptsRoot = reader.ReadHash(),
            Fork = (L1Fork)reader.ReadInt32(),
            UnknownFields = reader.ReadString(),
        };
        ImmutableArray<L1Log> logs = reader.ReadList(fields => new L1Log(
            fields.ReadAddress(),
            fields.ReadList(RecordFields.ReadHash),
            fields.ReadData(),
            header.Number,
            header.Hash,
            fields.ReadHash(),
            fields.ReadUInt32()));
        return new LoggedBlock(header, logs, reader.ReadUInt64());
    });

    internal static byte[] Encode(PostingRecord posting) => RecordFields.Encode(writer =>
    {
        writer.WriteHash(posting.Id);
        writer.WriteList(posting.Own, RecordFields.WriteHash);
        writer.WriteList(posting.Ahead, RecordFields.WriteHash);
        writer.WriteData(posting.Header?.Encode());
        writer.WriteList(posting.Listed, RecordFields.WriteHash);
    });

    internal static PostingRecord DecodePosting(byte[] value) => RecordFields.Decode(
        value,
        static reader => new PostingRecord(
            reader.ReadHash(),
            reader.ReadList(RecordFields.ReadHash),
            reader.ReadList(RecordFields.ReadHash),
            (CheckpointHeader.Decode(reader.ReadData()) as Decoded<CheckpointHeader>.Ok)?.Value,
            reader.ReadList(RecordFields.ReadHash)));

    /// <summary>What earlier releases have written in place of a posting, also to archives, which stay.</summary>
    internal static L1TransactionData DecodeTransaction(byte[] value) => RecordFields.Decode(
        value,
        static reader =>
            new L1TransactionData(reader.ReadHash(), reader.ReadData(), reader.ReadList(RecordFields.ReadHash)));

    /// <summary>Of the inbox it writes only the two ends: each message is a record of its own.</summary>
    internal static byte[] Encode(LogPoint point) => RecordFields.Encode(writer =>
    {
        RollupState state = point.State;
        writer.Write(point.Next);
        writer.Write(state.Inbox.Count);
        writer.WriteHash(state.Inbox.InHash);
        writer.WriteList(state.Checkpoints, WritePosted);
        writer.WriteList([.. state.Committees.Values], static (BinaryWriter fields, Committee committee) =>
        {
            fields.Write(committee.Epoch);
            fields.WriteList(committee.Members, RecordFields.WriteAddress);
            fields.WriteHash(committee.Seed);
        });
        writer.WriteList(state.Punishments, static (fields, punishment) =>
        {
            fields.WriteAddress(punishment.Validator);
            fields.Write(punishment.Kind);
            fields.Write(punishment.Slot);
            fields.WriteRef(punishment.Block);
            fields.WriteHash(punishment.Transaction);
            fields.WriteUInt256(punishment.Amount);
            fields.WriteAddress(punishment.Reporter);
        });
        writer.WriteList(state.Calls, static (fields, call) =>
        {
            fields.WriteHash(call.PayloadHash);
            fields.Write(call.Slot);
            fields.Write(call.FirstSlot);
            fields.Write(call.LastSlot);
            fields.WriteList(call.Paid, RecordFields.WriteAddress);
        });
        writer.Write(point.Ordinal);
        writer.Write(state.Inbox.Forgotten);
        writer.WriteHash(state.Inbox.HashAt(state.Inbox.Forgotten));
        if (state.IsReserved)
        {
            writer.Write(true);
        }
    });

    /// <param name="value">The record.</param>
    /// <param name="fillInbox">Adds messages to an inbox, up to a count that has a running hash.</param>
    internal static LogPoint DecodePoint(byte[] value, Func<Inbox, ulong, Hash256, Inbox> fillInbox) =>
        RecordFields.Decode(value, reader =>
        {
            (ulong next, ulong count, Hash256 inHash) = (reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadHash());
            ImmutableArray<PostedCheckpoint> checkpoints = reader.ReadList(ReadPosted);
            ImmutableArray<Committee> committees = reader.ReadList(ReadCommittee);
            ImmutableArray<Punishment> punishments = reader.ReadList(ReadPunishment);
            ImmutableArray<CalledCheckpoint> calls = reader.ReadList(ReadCall);
            ulong ordinal = reader.ReadUInt64();

            // A record that ends here is of an inbox that had forgotten nothing.
            Inbox forgotten = reader.BaseStream.Position == value.Length
                ? Inbox.Empty
                : Inbox.After(reader.ReadUInt64(), reader.ReadHash());
            Inbox inbox = fillInbox(forgotten, count, inHash);
            bool isReserved = reader.BaseStream.Position < value.Length && reader.ReadBoolean();
            RollupState state = RollupState.Restore(inbox, checkpoints, committees, punishments, calls);
            return new LogPoint(next, state with { IsReserved = isReserved }, ordinal);
        });

    private static Punishment ReadPunishment(BinaryReader reader) => new(
        reader.ReadAddress(),
        reader.ReadByte(),
        reader.ReadUInt64(),
        reader.ReadRef(),
        reader.ReadHash(),
        reader.ReadUInt256(),
        reader.ReadAddress());

    private static CalledCheckpoint ReadCall(BinaryReader reader) => new(
        reader.ReadHash(),
        reader.ReadUInt64(),
        reader.ReadUInt64(),
        reader.ReadUInt64(),
        [.. reader.ReadList(RecordFields.ReadAddress)]);

    private static Committee ReadCommittee(BinaryReader reader) => ((CommitteeResult.Formed)Committee.Of(
        reader.ReadUInt64(), reader.ReadList(RecordFields.ReadAddress), reader.ReadHash())).Committee;
}
