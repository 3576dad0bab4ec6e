using System.Collections.Immutable;

namespace Cloud.Testing.L1;

/// <summary>What Ethereum does, and a plain local L1 does not. The defaults have all of it.</summary>
/// <remarks>A fork changes the headers only. Gas stays priced as in Osaka, since anvil executes the blocks.</remarks>
public sealed record L1Habits
{
    /// <summary>Blocks of an epoch, from 1. A block is final two epochs later.</summary>
    public int EpochBlocks { get; init; } = 32;

    /// <summary>
    /// Heights of the forks, in order. The first adds Amsterdam's header fields. Each further one adds a field that
    /// no release knows.
    /// </summary>
    public ImmutableArray<ulong> Forks { get; init; } = [128];

    /// <summary>The one of <see cref="Forks"/> from which blooms have no bytes (EIP-7668); null for none.</summary>
    public ulong? EmptyBloomsFrom { get; init; }

    /// <summary>How many of the newest blocks are served; older ones get error 4444. Null serves all.</summary>
    public ulong? HistoryBlocks { get; init; } = 8192;

    /// <summary>Whether <c>debug_getRawHeader</c> answers. Most providers keep it closed.</summary>
    public bool ServesRawHeaders { get; init; }
}
