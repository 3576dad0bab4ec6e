using Cloud.L1.Blobs;

namespace Cloud.Deployment.Plans;

/// <summary>The numbers that a user may choose for a new rollup, on a command line or in a request.</summary>
internal static class PlanRanges
{
    internal static (int Least, int Most) Committee => (1, 128);

    internal static (int Least, int Most) Provers => (1, 256);

    internal static (int Least, int Most) EpochSlots => (1, 1024);

    /// <summary>Epochs.</summary>
    internal static (int Least, int Most) ProofWindow => (1, 1_000_000);

    /// <summary>Basis points.</summary>
    internal static (int Least, int Most) Penalty => (0, 10_000);

    /// <summary>Mgas/s.</summary>
    internal static (int Least, int Most) Gas => (1, RollupCapacity.MaxMegagas);

    /// <summary>kB/s.</summary>
    internal static (int Least, int Most) Data => (1, RollupCapacity.MaxData);

    internal static (int Least, int Most) Blobs => (1, BlobFrame.MaxBlobs);
}
