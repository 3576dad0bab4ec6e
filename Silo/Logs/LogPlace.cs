namespace Cloud.Silo.Logs;

/// <summary>One place of a log in a <see cref="GrainLogStore"/>, as it is stored.</summary>
[GenerateSerializer]
[Alias("LogPlace")]
public sealed record LogPlace
{
    /// <summary>The term under which it was written.</summary>
    [Id(0)]
    public ulong Term { get; set; }

    /// <summary>The entry.</summary>
    [Id(1)]
    public byte[] Entry { get; set; } = [];
}
