using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Gateway.Status;
using Cloud.Protocol.Time;
using Cloud.Silo.Providers;
using Cloud.Silo.States;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Silo.Repair;

/// <summary>The folders that L1 cannot rebuild. A repair replaces each with a copy of its intact records.</summary>
internal static class SalvagedFolders
{
    internal static readonly ImmutableArray<string> Names = [LocalProviders.Folder, StatusFolder.Name];

    /// <summary>Sets a folder aside, and puts the copy in its place. A call after a crash finishes the work.</summary>
    /// <param name="dataFolder">The data folder of a node that is not running.</param>
    /// <param name="name">One of <see cref="Names"/>.</param>
    /// <param name="target">The folder that takes the damaged one.</param>
    /// <param name="now">The present. The node's validators have signed nothing since.</param>
    /// <param name="say">Told what was kept of the grain states.</param>
    internal static void Replace(string dataFolder, string name, string target, DateTimeOffset now, Action<string> say)
    {
        (string folder, string damaged) = (Path.Combine(dataFolder, name), Path.Combine(target, name));
        ulong signFrom = 0;
        if (name == LocalProviders.Folder)
        {
            // The clock may have been set back since a key signed.
            ulong? newest = GrainSalvage.FindNewestSignedSlot(Directory.Exists(damaged) ? damaged : folder);
            ConsensusTiming timing = RollupDeployment.Load(dataFolder)!.Genesis.Timing;
            DateTimeOffset signed = newest is { } slot
                ? ConsensusTimetable.Create(timing).OrThrow().FrameStart(slot)
                : now;

            // On disk before the move, so that no crash leaves keys with neither their past nor this limit.
            signFrom = RollupBackup.SitOut(dataFolder, signed > now ? signed : now);
        }

        if (Directory.Exists(folder) && !Directory.Exists(damaged))
        {
            Directory.Move(folder, damaged);
        }

        if (Directory.Exists(folder))
        {
            return;
        }

        string draft = $"{damaged}.new";
        if (Directory.Exists(draft))
        {
            Directory.Delete(draft, recursive: true);
        }

        if (name == LocalProviders.Folder)
        {
            (int kept, bool isComplete) = GrainSalvage.Copy(damaged, draft);
            string lost = isComplete ? "damaged records" : "all except intact states of the committee";
            say(Invariant($"kept {kept} grain states, and lost {lost}; the validators sign from slot {signFrom} on"));
        }
        else
        {
            new StatusFolder(draft).Salvage(damaged, now);
        }

        DurableFolder.Flush(draft);
        Directory.Move(draft, folder);
    }
}
