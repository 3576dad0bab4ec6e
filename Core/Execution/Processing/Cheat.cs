namespace Cloud.Execution.Processing;

/// <summary>
/// A transaction that changes an account on a development chain. Its data is the kind, the account and an argument.
/// </summary>
/// <remarks>
/// A transaction to <see cref="Address"/> is a cheat only where that account has code. Nobody has its key or can create
/// a contract there, so only a genesis can give it code. A consensus rule: see docs/internals/derivation.md.
/// </remarks>
internal static class Cheat
{
    /// <summary>Bytes of a balance. Sums of such balances do not overflow.</summary>
    internal const int BalanceLength = 16;

    /// <summary>The receiver of all cheats.</summary>
    internal static readonly Address Address = Address.Parse("0x00000000000000000000000000000000000c4ea7");

    /// <summary>The first byte of a cheat's data.</summary>
    internal enum Kind : byte
    {
        Balance = 1,
        Nonce,
        Code,
        Storage,

        /// <summary>The account calls a receiver: 20 bytes, then 32 of value, then the call's data.</summary>
        Call,
    }
}
