namespace Cloud.Grains.Signing;

/// <summary>The older flashblocks that an earlier release signed without a term. It is only read.</summary>
[GenerateSerializer]
[Alias("FlashblockShelf")]
public sealed record FlashblockShelf
{
    /// <summary>Their canonical encodings, oldest first.</summary>
    [Id(0)]
    public List<byte[]> Flashblocks { get; set; } = [];
}
