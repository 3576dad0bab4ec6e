using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Gateway.Operators;

namespace Cloud.Silo.Operating;

/// <summary>Hosted validators in the data folder of one process.</summary>
/// <param name="folder">The data folder.</param>
/// <param name="password">Encrypts its keys; null for unencrypted ones.</param>
internal sealed class FolderValidatorStore(string folder, string? password) : IValidatorStore
{
    private readonly string _keys = Path.Combine(folder, RollupKeys.FileName);

    // Another sender of the payer can raise the bid of an exit that has timed out, and so book beside a request.
    private readonly Lock _gate = new();

    public PaymentBook Book { get; } = new(Path.Combine(folder, RollupBackup.PaymentsFile));

    public Task RefreshAsync() => Task.CompletedTask;

    public Task<HostedOutcome?> ReserveAsync(byte[] secret, StakeReservation reservation)
    {
        using Lock.Scope scope = _gate.EnterScope();
        if (reservation.Reserve(Book.All) is { } reserved)
        {
            Keep(secret);
            Book.Replace(PaymentBook.Encode(reserved));
        }

        return Task.FromResult<HostedOutcome?>(reservation.Refusal);
    }

    public Task BookAsync(Func<ImmutableArray<ValidatorPayment>, ImmutableArray<ValidatorPayment>> change)
    {
        using Lock.Scope scope = _gate.EnterScope();
        Book.Replace(PaymentBook.Encode(change(Book.All)));
        return Task.CompletedTask;
    }

    /// <summary>Stores a validator's private key, unless it is there.</summary>
    internal void Keep(byte[] secret) => _ = RollupKeys.AddValidator(_keys, secret, password);

    /// <summary>The private keys of the folder's validators, hosted or not.</summary>
    internal ImmutableArray<byte[]> ReadKeys() => RollupKeys.LoadOrCreate(_keys, 0, password).Validators;
}
