using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>Books what has become final on L1. What is booked already, by whatever process, counts once.</summary>
/// <param name="At">L1's time.</param>
/// <param name="Payments">For each key in the order of its nonces.</param>
/// <param name="Checkpoints">Oldest first.</param>
/// <param name="NextCheckpoint">The number after the last checkpoint that was read.</param>
/// <param name="Keys">The keys with their balances; empty to keep the stored ones.</param>
/// <param name="EarnsBaseFees">Whether the checkpoints' base fees are this installation's income.</param>
[GenerateSerializer, Immutable, Alias("BookFinal")]
internal sealed record BookFinal(
    DateTimeOffset At,
    ImmutableArray<FinalPayment> Payments,
    ImmutableArray<BookedCheckpoint> Checkpoints,
    ulong NextCheckpoint,
    ImmutableArray<PayerKey> Keys,
    bool EarnsBaseFees = true) : ITenantCommand<RollupBooks>
{
    /// <inheritdoc/>
    public TenantChange<RollupBooks> Apply(RollupBooks state, DateTimeOffset now)
    {
        RollupBooks books = Checkpoints.Aggregate(Payments.Aggregate(state, Add), Add);
        if (NextCheckpoint > books.NextCheckpoint)
        {
            books = books with { NextCheckpoint = NextCheckpoint };
        }

        if (!Keys.IsEmpty && !Keys.SequenceEqual(books.Keys))
        {
            books = books with { Keys = Keys };
        }

        return new(ReferenceEquals(books, state)
            ? state
            : books with { OpenedAt = books.OpenedAt ?? At, UpdatedAt = books.UpdatedAt > At ? books.UpdatedAt : At });
    }

    private static RollupBooks Add(RollupBooks books, FinalPayment payment)
    {
        UnbookedTransaction sent = payment.Transaction;
        return books.HasBooked(sent) ? books : books.With(payment.At, sums => sums.Plus(sent.Role, payment.Wei)) with
        {
            NextNonces = books.NextNonces.SetItem(sent.From, sent.Nonce + 1),
            Unbooked = books.Unbooked.RemoveAll(one => one.From == sent.From && one.Nonce <= sent.Nonce),
        };
    }

    private RollupBooks Add(RollupBooks books, BookedCheckpoint checkpoint) =>
        checkpoint.Number < books.NextCheckpoint
            ? books
            : books.With(checkpoint.At, sums => sums.Earn(EarnsBaseFees ? checkpoint.Income : 0, checkpoint.Tips)) with
            {
                NextCheckpoint = checkpoint.Number + 1,
                Checkpoints = [checkpoint, .. books.Checkpoints.Take(RollupBooks.MaxCheckpoints - 1)],
            };
}

/// <summary>A transaction in a final block: that block's time, and the fee in wei.</summary>
[GenerateSerializer, Immutable, Alias("FinalPayment")]
internal sealed record FinalPayment(UnbookedTransaction Transaction, DateTimeOffset At, decimal Wei);
