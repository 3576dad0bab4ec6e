using Cloud.Testing;
using Microsoft.Extensions.Logging;

namespace Cloud.Load;

internal sealed record LoadOptions(int Validators, int Tps, int Seconds, int Slot, int Chunk, int Flashblock)
{
    internal const int Users = 200;

    internal bool Logs { get; init; }

    /// <summary>Seconds of the same load before what is measured; 0 for one slot of less.</summary>
    internal int WarmUp { get; init; }

    /// <summary>Seconds between L1's blocks; null for those of a local one.</summary>
    internal int? L1Block { get; init; }

    /// <summary>Kilobytes a second that the chain has room for; null for what its blobs hold.</summary>
    internal int? MaxData { get; init; }

    /// <summary>Slots that the chain may run ahead of L1.</summary>
    internal int Backlog { get; init; } = 10;

    internal PreconfCloudOptions ToCloud(string? folder) => new()
    {
        Plan = PreconfCloudOptions.Quick with
        {
            Slot = TimeSpan.FromSeconds(Slot),
            Chunk = TimeSpan.FromSeconds(Chunk),
            L1Slot = TimeSpan.FromSeconds(L1Block ?? Math.Min(2, Chunk)),
            CommitteeSize = Validators,
            MaxBacklog = TimeSpan.FromSeconds(Slot * Backlog),
            Capacity = PreconfCloudOptions.Quick.Capacity.With(null, MaxData, null),
        },
        DataFolder = folder,
        Accounts = Users,
        FlashblockInterval = TimeSpan.FromMilliseconds(Flashblock),
        LogLevel = Logs ? LogLevel.Debug : LogLevel.Warning,
        Progress = Console.Error.WriteLine,
    };
}
