namespace Cloud.L1.Blobs;

/// <summary>How a body is compressed.</summary>
public enum BodyCompression : byte
{
    /// <summary>Not at all.</summary>
    None = 0,

    /// <summary>Brotli (RFC 7932), window of at most 24 bits.</summary>
    Brotli = 1,

    /// <summary>Brotli too, but the chunks come first and the header last, and the first blob has the end of it: see <see cref="CheckpointBody"/>.</summary>
    BrotliByChunk = 2,

    /// <summary>Brotli over several checkpoints: see <see cref="CheckpointBatch"/>.</summary>
    BrotliBatch = 3,
}
