namespace Cloud.Protocol.Proposing;

/// <summary>What a proposer waits for.</summary>
public enum ProposerState
{
    /// <summary>The slot's frame, and the block to build on.</summary>
    Starting,

    /// <summary>The next window, or enough transactions.</summary>
    Waiting,

    /// <summary>The builder.</summary>
    Building,

    /// <summary>The signature of a chunk.</summary>
    SigningChunk,

    /// <summary>The journal, for a chunk.</summary>
    StoringChunk,

    /// <summary>Not used: a proposer waits for no certificate of a chunk.</summary>
    Certifying,

    /// <summary>Not used: a proposer signs no checkpoint proposal.</summary>
    SigningCheckpoint,

    /// <summary>Not used: a proposer stores no checkpoint proposal.</summary>
    StoringCheckpoint,

    /// <summary>A quorum, and the parent on L1.</summary>
    Collecting,

    /// <summary>Nothing: publication was requested, or the checkpoint is in the backlog.</summary>
    Done,

    /// <summary>Nothing: the slot was given up.</summary>
    Abandoned,
}
