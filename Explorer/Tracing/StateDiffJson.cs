using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>Writes what a transaction changed as the <c>stateDiff</c> of the trace_ methods.</summary>
internal static class StateDiffJson
{
    private static readonly Account Empty = new(0, UInt256.Zero, Keccak256.OfEmpty);

    /// <summary>Writes an object with each changed account.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="subject">What was traced.</param>
    /// <param name="created">Its new contracts. As in reth, any other new account changes from an empty one.</param>
    public static void Write(Utf8JsonWriter writer, TraceSubject subject, HashSet<Address> created)
    {
        writer.WriteStartObject();
        foreach ((Address address, AccountChange change, Account? was, List<UInt256> slots) in subject.FindChanges())
        {
            bool isAdded = created.Contains(address) && was is not { Balance.IsZero: false };
            Account? before = isAdded ? null : was ?? Empty;
            Account? after = change.After ?? Empty;
            writer.WriteStartObject(address.ToString());
            writer.WritePropertyName("balance"u8);
            WriteDiff(writer, before?.Balance, after?.Balance, balance => writer.WriteQuantity(in balance));
            writer.WritePropertyName("code"u8);

            // For reth the code of a new contract has changed, also if it is empty.
            WriteDiff(
                writer,
                before?.CodeHash,
                after?.CodeHash,
                hash => writer.WriteHex(subject.CodeOf(in hash).Span),
                isChanged: created.Contains(address) && change.After is not null);
            writer.WritePropertyName("nonce"u8);
            WriteDiff(writer, before?.Nonce, after?.Nonce, nonce => writer.WriteQuantity(nonce));
            writer.WriteStartObject("storage"u8);
            foreach (UInt256 slot in slots)
            {
                writer.WriteWordName(in slot);
                WriteDiff(
                    writer,
                    before is null ? (UInt256?)null : subject.Before.GetStorage(in address, in slot),
                    change.Storage![slot],
                    value => writer.WriteWord(in value));
            }

            writer.WriteEndObject();
            writer.WriteEndObject();
        }

        writer.WriteEndObject();
    }

    /// <summary>Null stands for an account that does not exist.</summary>
    private static void WriteDiff<T>(
        Utf8JsonWriter writer, T? before, T? after, Action<T> write, bool isChanged = false)
        where T : struct
    {
        if (!isChanged && Nullable.Equals(before, after))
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
