using Cloud.Gateway.Operators;
using Cloud.Settlement.Deployment;

namespace Cloud.Silo.Operating;

/// <summary>Hosted validators in the data folder of one process.</summary>
/// <param name="folder">The data folder.</param>
/// <param name="password">Encrypts its keys; null for unencrypted ones.</param>
internal sealed class FolderValidatorStore(string folder, string? password) : IValidatorStore
{
    public PaymentBook Book { get; } = new(Path.Combine(folder, RollupBackup.PaymentsFile));

    public Task RefreshAsync() => Task.CompletedTask;

    public Task KeepAsync(byte[] secret)
    {
        _ = RollupKeys.AddValidator(Path.Combine(folder, RollupKeys.FileName), secret, password);
        return Task.CompletedTask;
    }

    public Task AddAsync(ValidatorPayment payment)
    {
        Book.Add(payment);
        return Task.CompletedTask;
    }
}
