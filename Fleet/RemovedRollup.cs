using System.Globalization;
using System.Text.Json.Serialization;
using Cloud.Deployment.Folders;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>The folder of a rollup that was removed, or of a creation that was cancelled. Nothing starts it.</summary>
/// <param name="Id">The folder's name: the rollup's name and the time.</param>
/// <param name="Name">The rollup's name.</param>
/// <param name="At">When it was set aside.</param>
/// <param name="Folder">The folder.</param>
internal sealed record RemovedRollup(string Id, string Name, DateTimeOffset At, [property: JsonIgnore] string Folder)
{
    private const string Stamp = "yyyyMMddHHmmssfff";

    /// <summary>False for a creation that was cancelled before its deployment, which has no backup.</summary>
    internal bool IsDeployed => File.Exists(Path.Combine(Folder, RollupDeployment.FileNames[0]));

    /// <summary>Those of a host's folder, newest first.</summary>
    internal static IEnumerable<RemovedRollup> AllIn(string root)
    {
        DirectoryInfo place = new(Path.Combine(root, RollupFleet.RemovedFolder));
        return (place.Exists ? place.GetDirectories() : []).Select(Of).OfType<RemovedRollup>()
            .OrderByDescending(static one => one.At);
    }

    /// <summary>Moves a folder among them, durably.</summary>
    internal static void SetAside(string root, string folder, DateTimeOffset now)
    {
        string place = Directory.CreateDirectory(Path.Combine(root, RollupFleet.RemovedFolder)).FullName;
        string id = $"{Path.GetFileName(folder)}-{now.ToString(Stamp, CultureInfo.InvariantCulture)}";
        Directory.Move(folder, Path.Combine(place, id));
        DurableFolder.Flush(place);
        DurableFolder.Flush(Path.GetDirectoryName(folder)!);
    }

    private static RemovedRollup? Of(DirectoryInfo folder)
    {
        int hyphen = folder.Name.LastIndexOf('-');
        return hyphen > 0 && DateTimeOffset.TryParseExact(
            folder.Name[(hyphen + 1)..], Stamp, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out DateTimeOffset at)
            ? new(folder.Name, folder.Name[..hyphen], at, folder.FullName)
            : null;
    }
}
