using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Consensus.Signing;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;

namespace Cloud.Grains.Tests.Pipeline;

/// <summary>Validators' keys that remember what they were used for, over all silos and their lives.</summary>
internal sealed class RecordingKeys(IValidatorKeys keys) : IValidatorKeys
{
    private readonly ConcurrentDictionary<(Address Validator, Duty Duty), Hash256> _signed = new();
    private readonly ConcurrentQueue<string> _double = new();

    public ImmutableArray<Address> Validators => keys.Validators;

    /// <summary>Positions at which a key has signed two things.</summary>
    internal IReadOnlyCollection<string> Double => _double;

    /// <summary>How many positions were signed.</summary>
    internal int Count => _signed.Count;

    /// <summary>Whether a key has signed for a duty.</summary>
    internal bool HasSigned(Duty duty) => _signed.Keys.Any(signed => signed.Duty == duty);

    public IValidatorSigner? Find(Address validator) => keys.Find(validator) is { } signer ? new Signer(this, signer) : null;

    private sealed class Signer(RecordingKeys keys, IValidatorSigner signer) : IValidatorSigner
    {
        public Address Address => signer.Address;

        public ValueTask<Signature> SignAsync(Duty duty, TypedMessage message, CancellationToken cancellationToken = default)
        {
            Hash256 first = keys._signed.GetOrAdd((Address, duty), message.Digest);

            // Two skips or two lists of blobs in one slot are no fault.
            if (first != message.Digest
                && duty.Kind is not (MessageKind.Skip or MessageKind.StandIn or MessageKind.LockedData))
            {
                keys._double.Enqueue($"{Address} {duty}: {first} and {message.Digest}");
            }

            return signer.SignAsync(duty, message, cancellationToken);
        }
    }
}
