using Cloud.Execution.Ordering;

namespace Cloud.Gateway.Status;

/// <summary>What a rollup stores about its external builder. A process without a builder has none.</summary>
internal interface IBuilderBook
{
    /// <summary>The builder's standing.</summary>
    BuilderStanding Standing { get; }

    /// <summary>Who ordered a sealed chunk; null if that is not stored.</summary>
    BuiltBy? FindBuiltBy(ulong slot, uint index);

    /// <summary>Stores a mode for all processes, and applies it in this one. False if no mode has that name.</summary>
    Task<bool> TrySetModeAsync(string? name);
}

/// <summary>The document of <c>/operator/v1/builder</c>.</summary>
/// <param name="Mode">How the builder is used.</param>
/// <param name="BuiltBy">Who ordered the newest chunk; null before the first.</param>
/// <param name="Fault">Why the builder fails; null while it does not.</param>
internal sealed record BuilderStanding(BuilderMode Mode, BuiltBy? BuiltBy, BuilderFailure? Fault);

/// <summary>The name of a <see cref="BuilderFault"/>, and its detail.</summary>
internal sealed record BuilderFailure(string Reason, string Detail);
