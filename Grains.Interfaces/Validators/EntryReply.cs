using Cloud.Protocol.Locks;

namespace Cloud.Grains.Interfaces.Validators;

/// <summary>A member's word that it has entered a slot, or why there is none.</summary>
/// <param name="UnlockedFrom">See <see cref="SignedEntry.UnlockedFrom"/>.</param>
/// <param name="Signature">65 bytes r || s || v; empty where there is none.</param>
/// <param name="Reason">Why there is none; empty otherwise.</param>
[GenerateSerializer]
[Immutable]
[Alias("EntryReply")]
public sealed record EntryReply([property: Id(0)] ulong UnlockedFrom, [property: Id(1)] byte[] Signature, [property: Id(2)] string Reason)
{
    /// <summary>
    /// The member has entered the slot but gives no signature, since lock votes that it does not remember could
    /// contradict it. Its word then counts only in the cluster that runs the member.
    /// </summary>
    [Id(3)]
    public bool IsUnsigned { get; init; }
}
