namespace Cloud.Grains.Faults;

/// <summary>The slasher's evidence as it is stored.</summary>
[GenerateSerializer]
[Alias("SlasherState")]
public sealed record SlasherState
{
    /// <summary>Evidence in its canonical encoding, lowest slot first.</summary>
    [Id(0)]
    public List<byte[]> Evidence { get; set; } = [];

    /// <summary>Unused; stored states have the field.</summary>
    [Id(1)]
    public ulong Oldest { get; set; }
}
