using System.Collections.Immutable;
using Cloud.L1.Contracts;

namespace Cloud.Gateway.Operators;

/// <summary>The life on L1 of validators whose keys an installation holds for their owners. A host that pays for them registers it.</summary>
public interface IHostedValidators
{
    /// <summary>What validators have cost and brought back, oldest first.</summary>
    ImmutableArray<ValidatorPayment> Payments { get; }

    /// <summary>Reads a validator from L1.</summary>
    /// <param name="validator">Its address.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The validator.</returns>
    Task<RegisteredValidator> FindAsync(Address validator, CancellationToken cancellationToken = default);

    /// <summary>Takes a key and pays its stake. It signs from the epoch on in which it joins the set.</summary>
    /// <param name="registration">The key and whose it is.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>What became of it.</returns>
    Task<HostedOutcome> RegisterAsync(HostedRegistration registration, CancellationToken cancellationToken = default);

    /// <summary>Begins a validator's exit, unless too few would stay.</summary>
    /// <param name="validator">Its address.</param>
    /// <param name="owner">Whose record it goes into.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>What became of it.</returns>
    Task<HostedOutcome> ExitAsync(Address validator, string owner, CancellationToken cancellationToken = default);

    /// <summary>Begins a validator's exit, also if the chain stops until another validator has joined.</summary>
    /// <param name="validator">Its address.</param>
    /// <param name="owner">Whose record it goes into.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>What became of it; by default that of <see cref="ExitAsync"/>.</returns>
    Task<HostedOutcome> ForceExitAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        ExitAsync(validator, owner, cancellationToken);

    /// <summary>Pays the stake of a validator that has left to its withdrawer, if that is who pays.</summary>
    /// <param name="validator">Its address.</param>
    /// <param name="owner">Whose record it goes into.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>What became of it.</returns>
    Task<HostedOutcome> WithdrawAsync(Address validator, string owner, CancellationToken cancellationToken = default);

    /// <summary>Pays the stake to any withdrawer, whose code may burn the payer's gas.</summary>
    /// <param name="validator">Its address.</param>
    /// <param name="owner">Whose record it goes into.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>What became of it; by default that of <see cref="WithdrawAsync"/>.</returns>
    Task<HostedOutcome> ForceWithdrawAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        WithdrawAsync(validator, owner, cancellationToken);
}
