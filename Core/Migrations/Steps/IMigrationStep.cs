namespace Cloud.Migrations.Steps;

/// <summary>One change of what a data folder stores. It changes each file wholly or not at all.</summary>
internal interface IMigrationStep
{
    /// <summary>What it does, for the progress.</summary>
    string Name { get; }

    /// <summary>The paths that still need it, each with the bytes of disk that its change may take.</summary>
    IEnumerable<(string Path, long Bytes)> FindDue(string folder);

    /// <summary>Changes one of those paths.</summary>
    /// <param name="folder">The data folder.</param>
    /// <param name="path">From <see cref="FindDue"/>.</param>
    /// <param name="progress">Told the share that is done, from 0 to 1. It may begin again.</param>
    void Run(string folder, string path, Action<double> progress);
}
