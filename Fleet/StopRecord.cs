using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>Keeps a rollup's folder from being started. It is in no backup.</summary>
/// <param name="At">When the rollup was stopped.</param>
/// <param name="IsDrained">Whether L1 had all that it had built, so that it can be removed as it is.</param>
/// <param name="WasMember">Whether it was a node of another operator's rollup that signed.</param>
/// <param name="Effects">See <see cref="StopEffects"/>.</param>
internal sealed record StopRecord(DateTimeOffset At, bool IsDrained, bool WasMember, IReadOnlyList<string> Effects)
{
    private const string FileName = "stop.json";

    /// <summary>Null for a rollup that should run.</summary>
    internal static StopRecord? Load(string folder)
    {
        try
        {
            return FleetFile.Load<StopRecord>(PlaceIn(folder), FileName);
        }
        catch (StorageException damage)
        {
            // Somebody has stopped it, so only a request may start it.
            return new(File.GetLastWriteTimeUtc(damage.File), false, false, [$"{damage.File}: {damage.Rule}"]);
        }
    }

    /// <summary>The mempool as it was after the drain, for a later removal.</summary>
    /// <exception cref="StorageException">Its file is damaged.</exception>
    internal static HandedOverPool LoadPool(string folder) => HandedOverPool.Of(null, PlaceIn(folder));

    internal static void Delete(string folder)
    {
        Directory.Delete(PlaceIn(folder), recursive: true);
        DurableFolder.Flush(folder);
    }

    internal void Save(string folder, HandedOverPool pool)
    {
        string place = Directory.CreateDirectory(PlaceIn(folder)).FullName;
        DurableFile.Write(Path.Combine(place, HandedOverPool.FileName), pool.Encode(), isPrivate: true);
        FleetFile.Save(place, FileName, this);
        DurableFolder.Flush(folder);
    }

    private static string PlaceIn(string folder) => Path.Combine(folder, "stopped");
}
