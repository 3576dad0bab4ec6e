namespace Cloud.Replica.Recovery;

/// <summary>How far a node has come with the reports of the promises that it had lost at its start.</summary>
internal enum LostPromiseReports
{
    /// <summary>It has reported all, or had lost none.</summary>
    Complete,

    /// <summary>It cannot judge them before it has L1's chain.</summary>
    AwaitSync,

    /// <summary>Blocks below its snapshot may keep some of them, and are not back yet.</summary>
    AwaitHistory,
}
