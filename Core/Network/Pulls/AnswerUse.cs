namespace Cloud.Network.Pulls;

/// <summary>What a peer's answer to a pull was worth.</summary>
internal enum AnswerUse
{
    /// <summary>Other peers may have more.</summary>
    Partial,

    /// <summary>Nobody else has to answer.</summary>
    Enough,

    /// <summary>No honest peer sends this.</summary>
    Invalid,
}
