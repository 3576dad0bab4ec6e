namespace Cloud.Load;

/// <summary>How L1 fails in the outage drill.</summary>
internal enum OutageFault
{
    /// <summary>The endpoint answers 503.</summary>
    Unreachable,

    /// <summary>Blobs cost more than the publisher may pay.</summary>
    BlobFee,
}
