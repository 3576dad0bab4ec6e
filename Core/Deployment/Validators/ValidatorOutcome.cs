using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;

namespace Cloud.Deployment.Validators;

/// <summary>What became of a change to a validator on L1.</summary>
public abstract record ValidatorOutcome
{
    private ValidatorOutcome()
    {
    }

    /// <summary>L1 has done it.</summary>
    /// <param name="Validator">The validator after it.</param>
    /// <param name="Receipt">The transaction's receipt.</param>
    public sealed record Done(RegisteredValidator Validator, L1Receipt Receipt) : ValidatorOutcome;

    /// <summary>Nothing was sent, since the contract would refuse it or too few validators would stay.</summary>
    /// <param name="Why">Which rule forbids it.</param>
    /// <param name="Validator">The validator as it is.</param>
    /// <param name="Payer">Who would have paid.</param>
    public sealed record Refused(ValidatorRefusal Why, RegisteredValidator Validator, Address Payer) : ValidatorOutcome
    {
        /// <summary>The rule in a sentence without a full stop.</summary>
        public string Message => Why switch
        {
            ValidatorRefusal.IsRegistered => $"{Validator.Address} is registered already: {Validator.Describe()}",
            ValidatorRefusal.OthersWithdraw => $"only {Validator.Withdrawer} may begin the exit of {Validator.Address}, and {Payer} pays",
            ValidatorRefusal.IsNotInSetYet => $"{Validator.Address} is not in the set yet",
            ValidatorRefusal.CannotLeave => $"{Validator.Address} cannot leave: {Validator.Describe()}",
            ValidatorRefusal.WouldStopChain =>
                $"the exit of {Validator.Address} can stop the chain: too few validators would stay",
            ValidatorRefusal.IsNotAllowed =>
                $"neither the payer {Payer} nor the validator {Validator.Address} is on the rollup's allow-list",
            ValidatorRefusal.IsReplayed =>
                $"{Validator.Address} has been a validator before, so anybody could replay its old registration, and "
                    + $"the contract takes none from the payer {Payer} for another withdrawer",
            ValidatorRefusal.PaysAnother =>
                $"the stake of {Validator.Address} goes to {Validator.Withdrawer}, and {Payer} would pay the gas",
            _ => $"the stake of {Validator.Address} cannot be withdrawn: {Validator.Describe()}",
        };
    }

    /// <summary>L1 could not be read.</summary>
    /// <param name="Failure">Why.</param>
    public sealed record Unknown(L1Failure Failure) : ValidatorOutcome;

    /// <summary>The transaction did not do what it should.</summary>
    /// <param name="Outcome">What became of it; never <see cref="SenderOutcome.Mined"/>.</param>
    public sealed record NotDone(SenderOutcome Outcome) : ValidatorOutcome;
}
