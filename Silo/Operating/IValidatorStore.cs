using Cloud.Gateway.Operators;

namespace Cloud.Silo.Operating;

/// <summary>Where the keys of hosted validators and their payments are kept. A change is durable on return.</summary>
internal interface IValidatorStore
{
    /// <summary>The payments, as of the last change or <see cref="RefreshAsync"/>.</summary>
    PaymentBook Book { get; }

    /// <summary>Reads what other processes have changed.</summary>
    Task RefreshAsync();

    /// <summary>Stores a validator's private key, unless it is there.</summary>
    Task KeepAsync(byte[] secret);

    Task AddAsync(ValidatorPayment payment);
}
