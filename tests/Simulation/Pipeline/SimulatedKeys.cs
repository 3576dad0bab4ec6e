using System.Collections.Immutable;
using Cloud.Consensus.Signing;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;

namespace Cloud.Simulation.Pipeline;

/// <summary>Validator keys whose every signature is reported before it leaves.</summary>
internal sealed class SimulatedKeys : IValidatorKeys
{
    private readonly Dictionary<Address, IValidatorSigner> _signers;
    private readonly Func<TimeSpan, Task> _delay;

    internal SimulatedKeys(ImmutableArray<Address> validators, Func<TimeSpan, Task> delay, Action<Address, Duty, Hash256> signed)
    {
        _delay = delay;
        Validators = validators;
        _signers = validators.ToDictionary(validator => validator, IValidatorSigner (validator) => new Signer(this, validator, signed));
    }

    public ImmutableArray<Address> Validators { get; }

    /// <summary>Validators whose installation signs no notes for its peers.</summary>
    internal HashSet<Address> WithoutNotes { get; } = [];

    /// <summary>Whether the keys are in their processes, and not with a remote signer.</summary>
    internal bool AreInProcess { get; init; }

    internal Func<Address, Duty, bool>? Refuse { get; set; }

    internal Func<Address, Address>? Impersonate { get; set; }

    internal Func<Duty, TimeSpan>? SignsAfter { get; set; }

    /// <summary>Slots in which a validator's own grain proposes nothing.</summary>
    internal HashSet<(Address Validator, ulong Slot)> Silent { get; } = [];

    public IValidatorSigner? Find(Address validator) => _signers.GetValueOrDefault(validator);

    private sealed class Signer(SimulatedKeys keys, Address address, Action<Address, Duty, Hash256> signed) : IValidatorSigner
    {
        public Address Address => address;

        public bool IsInProcess => keys.AreInProcess;

        public async ValueTask<Signature> SignAsync(Duty duty, TypedMessage message, CancellationToken cancellationToken = default)
        {
            if (keys.Refuse?.Invoke(address, duty) == true
                || (keys.Silent.Contains((address, duty.Slot))
                    && (duty.Kind is MessageKind.Flashblock or MessageKind.ChunkProposal
                        || duty.Attestation == AttestationKind.Vote)))
            {
                throw new TimeoutException("The signer does not answer.");
            }

            if (keys.SignsAfter?.Invoke(duty) is { Ticks: > 0 } wait)
            {
                await keys._delay(wait);
            }

            // A note for peers has no position, and is no evidence.
            if (duty != default)
            {
                signed(address, duty, message.Digest);
            }
            else if (keys.WithoutNotes.Contains(address))
            {
                throw new TimeoutException("The signer does not answer.");
            }

            return SimulatedSignatures.Sign(keys.Impersonate?.Invoke(address) ?? address, message.Digest);
        }
    }
}
