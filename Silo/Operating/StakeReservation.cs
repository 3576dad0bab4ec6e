using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Operators;

namespace Cloud.Silo.Operating;

/// <summary>The charge for one registration. It is booked before the stake is sent, and settled afterwards.</summary>
/// <remarks>A store may repeat a step with other payments, or with those that the step has already changed.</remarks>
/// <param name="registration">Who is charged, within which limits.</param>
/// <param name="validator">The validator, which L1 does not show as registered.</param>
/// <param name="stake">The stake, in wei.</param>
/// <param name="now">The time, which identifies the charge.</param>
/// <param name="repeatWindow">See <see cref="HostedValidators.RepeatWindow"/>.</param>
internal sealed class StakeReservation(
    HostedRegistration registration, Address validator, UInt256 stake, DateTimeOffset now, TimeSpan repeatWindow)
{
    private readonly ValidatorPayment _charge =
        new(now, registration.Owner, validator, "register", Hash256.Zero, stake, default)
        {
            Sponsors = [.. registration.Sponsors.Select(static sponsor => sponsor.Id)],
            IsPending = true,
        };

    private ValidatorPayment? _replaced;

    /// <summary>The limit that the last <see cref="Reserve"/> would have exceeded; null for none.</summary>
    internal HostedOutcome.TooDear? Refusal { get; private set; }

    /// <summary>Charges the stake, in place of the owner's pending attempt with the same key.</summary>
    /// <returns>The new payments; null where a limit forbids it.</returns>
    internal ImmutableArray<ValidatorPayment>? Reserve(ImmutableArray<ValidatorPayment> payments)
    {
        ValidatorPayment? earlier = FindPending(payments);
        if (earlier is not null && IsOwn(earlier))
        {
            return payments;
        }

        _replaced = now - earlier?.At < repeatWindow ? earlier : null;
        ImmutableArray<ValidatorPayment> others = _replaced is null ? payments : payments.Remove(_replaced);
        ImmutableArray<(string Id, UInt256 Limit)> limits = registration.Limit is { } own
            ? [(registration.Owner, own), .. registration.Sponsors]
            : registration.Sponsors;
        Refusal = limits.Select(key => new HostedOutcome.TooDear(PaymentBook.CostOf(others, key.Id), stake, key.Limit))
            .FirstOrDefault(static bill => bill.Cost + bill.Stake > bill.Limit);
        return Refusal is null ? others.Add(_charge) : null;
    }

    /// <summary>The stake is paid. That also settles a repeated attempt which has replaced this one.</summary>
    internal ImmutableArray<ValidatorPayment> Confirm(
        ImmutableArray<ValidatorPayment> payments, Hash256 transaction, UInt256 gas)
    {
        ValidatorPayment paid = _charge with { Transaction = transaction, PaidWei = stake + gas, IsPending = false };
        return (payments.FirstOrDefault(IsOwn) ?? FindPending(payments)) is { } pending
            ? payments.Replace(pending, paid)
            : payments.Add(paid);
    }

    /// <summary>The transaction may still be mined, so the stake stays charged.</summary>
    internal ImmutableArray<ValidatorPayment> Hold(ImmutableArray<ValidatorPayment> payments, Hash256 transaction) =>
        [.. payments.Select(payment => IsOwn(payment) ? payment with { Transaction = transaction } : payment)];

    /// <summary>This attempt has paid no stake. The one that it replaced still may, and is charged again.</summary>
    internal ImmutableArray<ValidatorPayment> Release(ImmutableArray<ValidatorPayment> payments) =>
        [.. payments.Select(payment => IsOwn(payment) ? _replaced : payment).OfType<ValidatorPayment>()];

    private bool IsOwn(ValidatorPayment payment) => PaymentBook.IsSame(payment, _charge);

    private ValidatorPayment? FindPending(ImmutableArray<ValidatorPayment> payments) =>
        payments.LastOrDefault(payment => payment.Validator == validator && payment.Action != "reverted")
            is { IsPending: true, Action: "register" } last && last.Owner == registration.Owner ? last : null;
}
