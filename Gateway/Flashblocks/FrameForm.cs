namespace Cloud.Gateway.Flashblocks;

/// <summary>How a reader wants its frames. None is plain JSON.</summary>
[Flags]
internal enum FrameForm
{
    None = 0,

    /// <summary>SSZ in place of JSON.</summary>
    Ssz = 1,

    /// <summary>With all metadata of the specification.</summary>
    Detailed = 2,

    /// <summary>As one Brotli stream.</summary>
    Compressed = 4,
}
