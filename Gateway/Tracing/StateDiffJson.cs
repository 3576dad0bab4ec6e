using System.Text.Json;
using Cloud.Execution.State;
using Cloud.Gateway.JsonRpc;
using Cloud.Protocol.Primitives;

namespace Cloud.Gateway.Tracing;

/// <summary>Writes what a transaction changed as the <c>stateDiff</c> of the trace_ methods.</summary>
internal static class StateDiffJson
{
    /// <summary>Writes an object with each changed account.</summary>
    public static void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        writer.WriteStartObject();
        foreach ((Address address, AccountChange change, Account? before, List<UInt256> slots) in subject.FindChanges())
        {
            Account? after = change.After;
            writer.WriteStartObject(address.ToString());
            writer.WritePropertyName("balance"u8);
            WriteDiff(writer, before?.Balance, after?.Balance, balance => writer.WriteQuantity(in balance));
            writer.WritePropertyName("code"u8);
            WriteDiff(writer, before?.CodeHash, after?.CodeHash, hash => writer.WriteHex(subject.CodeOf(in hash).Span));
            writer.WritePropertyName("nonce"u8);
            WriteDiff(writer, before?.Nonce, after?.Nonce, nonce => writer.WriteQuantity(nonce));
            writer.WriteStartObject("storage"u8);
            foreach (UInt256 slot in slots)
            {
                writer.WriteWordName(in slot);
                WriteDiff(
                    writer,
                    before is null ? (UInt256?)null : subject.Before.GetStorage(in address, in slot),
                    after is null ? (UInt256?)null : change.Storage![slot],
                    value => writer.WriteWord(in value));
            }

            writer.WriteEndObject();
            writer.WriteEndObject();
        }

        writer.WriteEndObject();
    }

    /// <summary>Null stands for an account that does not exist.</summary>
    private static void WriteDiff<T>(Utf8JsonWriter writer, T? before, T? after, Action<T> write)
        where T : struct
    {
        if (Nullable.Equals(before, after))
        {
            writer.WriteStringValue("="u8);
            return;
        }

        writer.WriteStartObject();
        if (before is { } from && after is { } to)
        {
            writer.WriteStartObject("*"u8);
            writer.WritePropertyName("from"u8);
            write(from);
            writer.WritePropertyName("to"u8);
            write(to);
            writer.WriteEndObject();
        }
        else
        {
            writer.WritePropertyName(before is null ? "+"u8 : "-"u8);
            write(before ?? after!.Value);
        }

        writer.WriteEndObject();
    }
}
