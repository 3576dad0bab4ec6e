namespace Cloud.Grains.Signing;

/// <summary>The older flashblocks that a key has signed without a term.</summary>
[GenerateSerializer]
[Alias("FlashblockShelf")]
public sealed record FlashblockShelf
{
    /// <summary>Their canonical encodings, oldest first.</summary>
    [Id(0)]
    public List<byte[]> Flashblocks { get; set; } = [];
}
