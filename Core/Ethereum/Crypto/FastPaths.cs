namespace Cloud.Ethereum.Crypto;

/// <summary>Whether this process uses its own code for batch recovery and blob proofs. Thread-safe.</summary>
/// <remarks>While it is off, libsecp256k1 and c-kzg do all the work, with the same results and more CPU.</remarks>
public static class FastPaths
{
    /// <summary>The environment variable that turns the fast paths off, with any value but <c>on</c>.</summary>
    public const string Variable = "PRECONF_FAST_CRYPTO";

    private static readonly bool IsAllowed = Allows(Environment.GetEnvironmentVariable(Variable));
    private static string? s_fault;

    /// <summary>Whether they are used.</summary>
    public static bool AreOn => IsAllowed && Fault is null;

    /// <summary>The wrong result that turned them off; null if there was none.</summary>
    public static string? Fault
    {
        get => Volatile.Read(ref s_fault);
        internal set => Volatile.Write(ref s_fault, value);
    }

    /// <summary>Turns them off until the process ends.</summary>
    /// <param name="fault">A sentence about the result that the reference library contradicts.</param>
    public static void TurnOff(string fault) => Interlocked.CompareExchange(ref s_fault, fault, null);

    /// <summary>A misspelled value must not leave on what an operator wanted off.</summary>
    internal static bool Allows(string? setting) =>
        string.IsNullOrEmpty(setting) || setting.Equals("on", StringComparison.OrdinalIgnoreCase);
}
