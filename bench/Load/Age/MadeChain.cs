using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Protocol.Messages;
using Cloud.Storage.Records;

namespace Cloud.Load.Age;

/// <summary>A folder with a made chain. Runs copy it, so that it never changes.</summary>
/// <param name="folder">The folder.</param>
internal sealed class MadeChain(string folder)
{
    /// <summary>The node's data folder.</summary>
    internal string Data => Path.Combine(folder, "data");

    /// <summary>Anvil's state right after the deployment.</summary>
    internal string DeployedL1 => Path.Combine(folder, "l1.json");

    /// <summary>The chain's size; null unless the chain is complete.</summary>
    internal ChainSize? Size => File.Exists(SummaryFile) ? Read().Size : null;

    /// <summary>The transaction that withdraws.</summary>
    internal Hash256 Withdrawal => Hash256.Parse(Read().Withdrawal);

    internal long Length => new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories)
        .Sum(static file => file.Length);

    private string SummaryFile => Path.Combine(folder, "chain.json");

    private string CheckpointsFile => Path.Combine(folder, "checkpoints");

    internal static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (string file in Directory.GetFiles(from))
        {
            string copy = Path.Combine(to, Path.GetFileName(file));
            File.Copy(file, copy);

            // Otherwise the first fsync of a node would write gigabytes.
            using FileStream written = File.OpenWrite(copy);
            written.Flush(flushToDisk: true);
        }

        foreach (string inner in Directory.GetDirectories(from))
        {
            Copy(inner, Path.Combine(to, Path.GetFileName(inner)));
        }
    }

    /// <summary>Marks the chain as complete.</summary>
    internal void Save(ChainSize size, IReadOnlyCollection<CheckpointHeader> checkpoints, Hash256 withdrawal)
    {
        File.WriteAllBytes(CheckpointsFile, RecordFields.Encode(writer =>
            writer.WriteList(checkpoints, static (fields, header) => fields.WriteData(header.Encode()))));
        File.WriteAllText(SummaryFile, JsonSerializer.Serialize(new Summary(size, withdrawal.ToString())));
    }

    internal L1History ReadHistory() => new(
        RollupDeployment.Load(Data)!.Genesis,
        Size!,
        RecordFields.Decode(File.ReadAllBytes(CheckpointsFile), static reader => reader.ReadList(
            static fields => ((Decoded<CheckpointHeader>.Ok)CheckpointHeader.Decode(fields.ReadData())).Value)));

    private Summary Read() => JsonSerializer.Deserialize<Summary>(File.ReadAllText(SummaryFile))!;

    private sealed record Summary(ChainSize Size, string Withdrawal);
}
