namespace Cloud.L1.Client;

/// <summary>Over how many blocks a node gives events at once. Providers differ, from 5 blocks to no limit, and word their refusals in many ways: it is found out from what a node takes. Pure.</summary>
/// <param name="Taken">The widest range that it took, in blocks; 0 before the first.</param>
/// <param name="Refused">The narrowest range that it refused, in blocks.</param>
/// <param name="Calm">Questions since the last refusal.</param>
internal readonly record struct LogRange(ulong Taken, ulong Refused, int Calm)
{
    private const ulong First = 1_000;
    private const ulong Most = 10_000;

    // A range with many events may be refused where others of its width are not: after so many questions wider ones are tried again.
    private const int LongCalm = 256;

    /// <summary>A node of which nothing is known.</summary>
    public static LogRange Unknown { get; } = new(0, Most + 1, 0);

    /// <summary>How many blocks to ask for.</summary>
    public ulong Next =>
        Refused > Most ? Math.Clamp(Taken * 2, First, Most)
        : Refused - Taken <= 1 + (Taken / 8) ? Math.Max(Taken, 1)
        : (Taken + Refused) / 2;

    /// <summary>After an answer.</summary>
    /// <param name="blocks">How many blocks it was for.</param>
    /// <returns>What is known now.</returns>
    public LogRange WithTaken(ulong blocks) =>
        Calm + 1 >= LongCalm ? Unknown with { Taken = Math.Max(Taken, blocks) }
        : this with { Taken = Math.Max(Taken, blocks), Refused = Math.Max(Refused, blocks + 1), Calm = Calm + 1 };

    /// <summary>After a refusal.</summary>
    /// <param name="blocks">How many blocks were asked for.</param>
    /// <returns>What is known now.</returns>
    public LogRange WithRefused(ulong blocks) => new(Taken < blocks ? Taken : 0, blocks, 0);
}
