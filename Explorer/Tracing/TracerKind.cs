namespace Cloud.Explorer.Tracing;

/// <summary>What a trace tells.</summary>
internal enum TracerKind
{
    /// <summary>Each instruction (go-ethereum's struct logger).</summary>
    Steps,

    /// <summary><c>callTracer</c>: the tree of calls.</summary>
    Calls,

    /// <summary><c>flatCallTracer</c>: the calls as a list.</summary>
    FlatCalls,

    /// <summary><c>prestateTracer</c>: the accounts and slots that are touched, or changed.</summary>
    Prestate,

    /// <summary><c>4byteTracer</c>: which functions are called how often.</summary>
    Selectors,

    /// <summary><c>erc7562Tracer</c>: the tree of calls with what bundlers check.</summary>
    Erc7562,

    /// <summary><c>keccak256PreimageTracer</c>: the input of each hash.</summary>
    Preimages,

    /// <summary><c>muxTracer</c>: several of the others.</summary>
    Several,

    /// <summary><c>noopTracer</c>: nothing.</summary>
    Nothing,
}
