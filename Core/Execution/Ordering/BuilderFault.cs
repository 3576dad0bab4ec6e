using System.Text.Json;

namespace Cloud.Execution.Ordering;

/// <summary>Why something of an external builder was refused.</summary>
/// <param name="Kind">The rule.</param>
/// <param name="Detail">A clause for the operator. It has no text that the builder chose.</param>
public sealed record BuilderFault(BuilderFaultKind Kind, string Detail)
{
    /// <summary>The kind as metrics and documents spell it.</summary>
    public string Name => JsonNamingPolicy.KebabCaseLower.ConvertName(Kind.ToString());
}

/// <summary>The rules that an external builder can break.</summary>
public enum BuilderFaultKind
{
    /// <summary>A connection failed.</summary>
    Unreachable,

    /// <summary>It refuses the JWT.</summary>
    Unauthorized,

    /// <summary>It has another chain ID.</summary>
    WrongChain,

    /// <summary>It answered a call with an error.</summary>
    Declined,

    /// <summary>No valid frame came in time.</summary>
    Silent,

    /// <summary>An answer or a frame cannot be read, or is too long.</summary>
    Malformed,

    /// <summary>A frame has another payload's ID. It is ignored.</summary>
    OtherPayload,

    /// <summary>A frame's index came before. It is ignored.</summary>
    Repeat,

    /// <summary>A frame is missing.</summary>
    Gap,

    /// <summary>The first frame describes another block.</summary>
    WrongBase,

    /// <summary>The first frame does not begin with the chunk's deposits.</summary>
    WrongDeposits,

    /// <summary>A transaction cannot be part of the chunk.</summary>
    InvalidTransaction,

    /// <summary>A transaction does not fit into the chunk's limits.</summary>
    OverLimit,

    /// <summary>Execution here gives another result than the frame claims.</summary>
    WrongRoot,

    /// <summary>All its frames of a chunk are empty, while a transaction that fits has waited for long.</summary>
    Empty,
}
