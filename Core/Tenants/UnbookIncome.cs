namespace Cloud.Tenants;

/// <summary>Takes the checkpoints' income out of the books from a day on, after L1 has revoked their proofs.</summary>
/// <remarks>The books have only sums of older checkpoints, so that day's good ones are booked again.</remarks>
/// <param name="Revoked">The newest booked checkpoint. If it is another by now, this has been done.</param>
/// <param name="Day">The day of the last checkpoint that stayed.</param>
/// <param name="First">The number of that day's first checkpoint.</param>
[GenerateSerializer, Immutable, Alias("UnbookIncome")]
internal sealed record UnbookIncome(BookedCheckpoint Revoked, DateOnly Day, ulong First) : ITenantCommand<RollupBooks>
{
    /// <inheritdoc/>
    public TenantChange<RollupBooks> Apply(RollupBooks state, DateTimeOffset now) =>
        new(state.Checkpoints.FirstOrDefault() != Revoked
            ? state
            : state.Days.Where(day => day.Date >= Day).Aggregate(state, Unbook) with
            {
                NextCheckpoint = First,
                Checkpoints = state.Checkpoints.RemoveAll(booked => booked.Number >= First),
            });

    private static RollupBooks Unbook(RollupBooks books, BookedDay day) => books.With(
        new DateTimeOffset(day.Date, TimeOnly.MinValue, TimeSpan.Zero),
        sums => sums.Earn(-(day.Sums.Income - day.Sums.Repaid - day.Sums.Tips), -day.Sums.Tips));
}
