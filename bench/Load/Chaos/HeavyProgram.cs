using static System.FormattableString;

namespace Cloud.Load.Chaos;

/// <summary>Init code that makes a node hold much for a few bytes of a transaction.</summary>
/// <param name="Name">What it makes, for the drill's log.</param>
/// <param name="Code">The init code.</param>
/// <param name="Gas">A gas limit within which it succeeds.</param>
internal sealed record HeavyProgram(string Name, byte[] Code, ulong Gas)
{
    // PUSH0, PUSH0, LOG0.
    private static readonly HeavyProgram Logs = new("20,000 logs", Repeat(20_000, "5f5fa0"), 8_300_000);

    // DUP1, DUP1, SSTORE: the counter is key and value.
    private static readonly HeavyProgram Storage = new("250 storage slots", Repeat(250, "808055"), 5_800_000);

    // ADDRESS, PUSH0, MSTORE, PUSH2 24576, PUSH0, RETURN. With its address in it, no two contracts have the same code.
    private static readonly HeavyProgram LongCode =
        new("24,576 bytes of code", Convert.FromHexString("305f526160005ff3"), 5_100_000);

    /// <summary>One of each kind. The most gas comes last, since a long run's blocks are too small for it.</summary>
    internal static IEnumerable<HeavyProgram> All => [LongCode, Storage, Logs];

    /// <summary>Counts down on the stack: PUSH2, JUMPDEST, the body, then subtract 1 and jump back unless 0.</summary>
    private static byte[] Repeat(ushort times, string body) =>
        Convert.FromHexString(Invariant($"61{times:x4}5b{body}600190038060035700"));
}
