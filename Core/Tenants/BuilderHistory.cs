using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>Who ordered the chunks of a rollup's newest slots, as the proposers with an external builder say.</summary>
/// <param name="Slots">Oldest first.</param>
/// <param name="Newest">What was said of the newest chunk; null before the first.</param>
[GenerateSerializer, Immutable, Alias("BuilderHistory")]
internal sealed record BuilderHistory(ImmutableArray<BuiltSlot> Slots, NoteBuilt? Newest) : ITenantState<BuilderHistory>
{
    /// <summary>As many as the Status API remembers by default. A slot of six chunks takes about 15 bytes.</summary>
    public const int MaxSlots = 1024;

    /// <inheritdoc/>
    public static string Part => "builder";

    /// <inheritdoc/>
    public static BuilderHistory Empty { get; } = new([], null);

    /// <summary>The mark of a chunk; null if nothing was said of it.</summary>
    public char? Find(ulong slot, uint index) =>
        Slots.LastOrDefault(known => known.Slot == slot)?.Marks is { } marks && index < marks.Length
            && marks[(int)index] is not ' ' and var mark ? mark : null;
}

/// <summary>One character for each chunk of a slot; a space where nothing was said.</summary>
[GenerateSerializer, Immutable, Alias("BuiltSlot")]
internal sealed record BuiltSlot(ulong Slot, string Marks);

/// <summary>Records who ordered a chunk, and the fault that the builder had then. It can be repeated.</summary>
[GenerateSerializer, Immutable, Alias("NoteBuilt")]
internal sealed record NoteBuilt(ulong Slot, uint Index, char Mark, string? Reason, string? Detail)
    : ITenantCommand<BuilderHistory>
{
    /// <inheritdoc/>
    public TenantChange<BuilderHistory> Apply(BuilderHistory state, DateTimeOffset now)
    {
        string before = state.Slots.LastOrDefault(known => known.Slot == Slot)?.Marks ?? "";
        char[] marks = before.PadRight((int)Index + 1).ToCharArray();
        marks[Index] = Mark;
        IEnumerable<BuiltSlot> slots = state.Slots.Where(known => known.Slot != Slot).Append(new(Slot, new(marks)));
        bool isLate = state.Newest is { } newest && (newest.Slot, newest.Index).CompareTo((Slot, Index)) > 0;
        return new(new BuilderHistory(
            [.. slots.OrderBy(static known => known.Slot).TakeLast(BuilderHistory.MaxSlots)],
            isLate ? state.Newest : this));
    }
}
