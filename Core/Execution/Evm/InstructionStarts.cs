namespace Cloud.Execution.Evm;

/// <summary>Which bytes of some bytecode are instructions, and not the operand of a PUSH. Immutable.</summary>
internal sealed class InstructionStarts
{
    private const int WordBits = 32;

    private static readonly int[] Lengths =
        [.. Enumerable.Range(0, 256).Select(static opcode => OpcodeTable.LengthOf((Opcode)opcode))];

    // The first byte of each word has its highest bit.
    private readonly int[] _words;

    public InstructionStarts(ReadOnlySpan<byte> code)
    {
        _words = new int[(code.Length + WordBits - 1) / WordBits];

        // Bytes of the operand behind this one; -1 at an instruction.
        int behind = -1;
        for (int i = 0; i < _words.Length; i++)
        {
            ReadOnlySpan<byte> part = code[(i * WordBits)..Math.Min((i + 1) * WordBits, code.Length)];
            int word = 0;
            foreach (byte opcode in part)
            {
                // A mask, because the code's author could make a branch unpredictable.
                int isStart = behind >> 31;
                word = (word << 1) - isStart;
                behind = behind - 1 + (Lengths[opcode] & isStart);
            }

            _words[i] = word << (WordBits - part.Length);
        }
    }

    public bool Contains(int position) => _words[position / WordBits] << (position % WordBits) < 0;
}
