using System.Globalization;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>What one call frame did that the validation rules of ERC-7562 ask about.</summary>
internal sealed class CallActivity
{
    /// <summary>The first value of each slot that the frame read before it wrote it.</summary>
    public Dictionary<UInt256, UInt256> Reads { get; } = [];

    public Dictionary<UInt256, int> Writes { get; } = [];

    public Dictionary<UInt256, int> TransientReads { get; } = [];

    public Dictionary<UInt256, int> TransientWrites { get; } = [];

    public Dictionary<Opcode, int> Opcodes { get; } = [];

    /// <summary>Accounts whose code it looked at, other than to see whether they have any.</summary>
    public List<Address> CodeReads { get; } = [];

    /// <summary>The code size of each account that it called or looked at, and the first opcode that did.</summary>
    public Dictionary<Address, (int Size, Opcode Opcode)> CodeSizes { get; } = [];

    /// <summary>The frame's last instruction and its first operand: some rules depend on what follows.</summary>
    public (Opcode Opcode, UInt256 Operand) Last { get; set; }

    /// <summary>Writes the fields into the frame's open object.</summary>
    public void Write(Utf8JsonWriter writer)
    {
        writer.WriteStartObject("accessedSlots"u8);
        writer.WriteStartObject("reads"u8);
        foreach ((UInt256 slot, UInt256 value) in Reads)
        {
            writer.WriteWordName(in slot);
            writer.WriteStartArray();
            writer.WriteWord(in value);
            writer.WriteEndArray();
        }

        writer.WriteEndObject();
        WriteCounts(writer, "writes"u8, Writes);
        WriteCounts(writer, "transientReads"u8, TransientReads);
        WriteCounts(writer, "transientWrites"u8, TransientWrites);
        writer.WriteEndObject();

        writer.WriteStartArray("extCodeAccessInfo"u8);
        CodeReads.ForEach(account => writer.WriteAddress(in account));
        writer.WriteEndArray();

        writer.WriteStartObject("usedOpcodes"u8);
        foreach ((Opcode opcode, int count) in Opcodes)
        {
            writer.WriteNumber(string.Create(CultureInfo.InvariantCulture, $"0x{(int)opcode:x}"), count);
        }

        writer.WriteEndObject();
        writer.WriteStartObject("contractSize"u8);
        foreach ((Address account, (int size, Opcode opcode)) in CodeSizes)
        {
            writer.WriteStartObject(account.ToString());
            writer.WriteNumber("contractSize"u8, size);
            writer.WriteNumber("opcode"u8, (int)opcode);
            writer.WriteEndObject();
        }

        writer.WriteEndObject();
    }

    private static void WriteCounts(Utf8JsonWriter writer, ReadOnlySpan<byte> name, Dictionary<UInt256, int> counts)
    {
        writer.WriteStartObject(name);
        foreach ((UInt256 slot, int count) in counts)
        {
            writer.WriteWordName(in slot);
            writer.WriteNumberValue(count);
        }

        writer.WriteEndObject();
    }
}
