namespace Cloud.Cli.Proving;

/// <summary>What the command line says.</summary>
internal sealed record ProverSettings
{
    public required IReadOnlyList<string> Endpoints { get; init; }

    public string? Beacon { get; init; }

    public bool BeaconByNumber { get; init; }

    public required string Rollup { get; init; }

    public ulong DeploymentBlock { get; init; }

    /// <summary>Null for the file on L1.</summary>
    public FileInfo? Genesis { get; init; }

    public required DirectoryInfo Data { get; init; }

    public DirectoryInfo? Shares { get; init; }

    public string? Blobs { get; init; }

    /// <summary>Those that are told that this prover runs.</summary>
    public IReadOnlyList<Uri> Gateways { get; init; } = [];

    public string? PayerVariable { get; init; }

    public ulong Until { get; init; }
}
