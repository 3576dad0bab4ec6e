using System.Text;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Execution.Processing;
using Cloud.Silo.Rollups;
using Cloud.Storage;

namespace Cloud.Host.Tests;

/// <summary>A rollup.json that somebody has opened in an editor.</summary>
public sealed class RollupFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("rollup-file-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("null", "proofWindow is missing")]
    [InlineData("\"n/a\"", "proofWindow has the invalid value \"n/a\"")]
    [InlineData("30,\"proofWindow\":30", "proofWindow")]
    public void An_error_names_the_key(string value, string words)
    {
        GenesisConfig genesis = new()
        {
            Chain = new ChainConfig { ChainId = 5, PragueTime = 0 },
            Rollup = default,
            Timing = new RollupPlan().TimingFrom(DateTimeOffset.UnixEpoch.AddYears(50)),
        };
        new RollupDeployment(1, 0, default, default, default, 30, default, genesis).Save(_folder);
        string file = Path.Combine(_folder, "rollup.json");
        string text = File.ReadAllText(file);
        File.WriteAllText(file, text + "\r\n", Encoding.Unicode);
        Assert.Equal(30U, RollupDeployment.Load(_folder)!.ProofWindow);

        File.WriteAllText(file, text.Replace(":30,", $":{value},", StringComparison.Ordinal));
        StorageException error = Assert.Throws<StorageException>(() => RollupDeployment.Load(_folder));
        Assert.Contains(words, error.Rule, StringComparison.Ordinal);
    }
}
