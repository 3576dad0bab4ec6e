using System.Collections.Immutable;
using Cloud.Gateway.Operators;

namespace Cloud.Silo.Operating;

/// <summary>Where the keys of hosted validators and their payments are kept. A change is durable on return.</summary>
internal interface IValidatorStore
{
    /// <summary>The payments, as of the last change or <see cref="RefreshAsync"/>.</summary>
    PaymentBook Book { get; }

    /// <summary>Reads what other processes have changed.</summary>
    Task RefreshAsync();

    /// <summary>Checks the limits, charges a stake and stores its private key, with no other change between.</summary>
    /// <returns>Null if it did; otherwise why nothing was stored.</returns>
    Task<HostedOutcome?> ReserveAsync(byte[] secret, StakeReservation reservation);

    /// <summary>Changes the payments. Applying the change twice must do no harm.</summary>
    Task BookAsync(Func<ImmutableArray<ValidatorPayment>, ImmutableArray<ValidatorPayment>> change);
}
