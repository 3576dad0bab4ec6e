namespace Cloud.Load.Chaos;

/// <summary>What every seed must show.</summary>
internal enum Check
{
    /// <summary>The rollup is deployed, and funds its users, before any fault.</summary>
    Start,

    /// <summary>After the faults a new transaction is proven in time, and every node has it.</summary>
    Liveness,

    /// <summary>No node calls itself healthy while its chain stands.</summary>
    Health,

    /// <summary>Each promise is kept or reported, and each accepted transaction stays known.</summary>
    Promises,

    /// <summary>No honest key has signed twice, or is accused, or has lost stake.</summary>
    Slashing,

    /// <summary>The commands of users and operators reach their end.</summary>
    Errands,

    /// <summary>No process ends by an unhandled exception or a memory fault.</summary>
    Crash,

    /// <summary>A new node that knows only L1 has the same chain.</summary>
    Derivation,

    /// <summary>The second prover agrees with every block, but names a planted bug, which is never proven.</summary>
    Agreement,

    /// <summary>Another EVM gives the same headers, and the sums of ether agree on both chains.</summary>
    Replay,
}
