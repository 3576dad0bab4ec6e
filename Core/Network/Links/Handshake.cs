using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using static System.FormattableString;

namespace Cloud.Network.Links;

/// <summary>Makes and checks the first two frames of a link. Thread-safe.</summary>
internal sealed class Handshake(
    RollupSettings rollup, PeerOptions options, IValidatorKeys keys, ICommittees committees, DutyScope scope)
{
    internal const ulong Version = 4;
    internal const int NonceLength = 32;

    // Anybody can connect, and a remote signer charges for each signature.
    private readonly TokenBucket _signatures = new(rate: 4, capacity: 128, scope.Time);

    private IngestMode Ingest => rollup.Batches is null ? IngestMode.Leader : IngestMode.Certified;

    internal PeerFrame Hello(byte[] nonce) => new(
        FrameKind.Hello,
        [Version, rollup.Context.ChainId, (ulong)scope.Now.ToUnixTimeMilliseconds(), (ulong)Ingest],
        [Address.AsSpan(rollup.Context.Rollup).ToArray(), options.Genesis.ToArray(), nonce]);

    /// <summary>Why a peer's first frame is refused; null if its last item is its nonce.</summary>
    internal PeerRefusal? CheckHello(PeerFrame hello)
    {
        if (hello is { Kind: FrameKind.Hello, Numbers: [not Version and var version, ..] })
        {
            return Refusals.Of(
                PeerFault.OtherVersion, Invariant($"The peer speaks version {version}, and this node {Version}."));
        }

        if (hello is not
            {
                Kind: FrameKind.Hello,
                Numbers: [_, var chainId, var clock, var ingest],
                Items: [{ Length: Address.Length } contract, { Length: Hash256.Length } hash, { Length: NonceLength }],
            })
        {
            return Refusals.Of(PeerFault.BadHandshake, "The first frame is no hello.");
        }

        (Address address, Hash256 genesis) = (new(contract), new(hash));
        if (new SigningContext(chainId, address) != rollup.Context || genesis != options.Genesis)
        {
            return Refusals.Of(
                PeerFault.OtherRollup, Invariant($"The peer has chain {chainId} at {address}, genesis {genesis}."));
        }

        // Block 0 does not commit to the mode, and L1 lacks the genesis file of an older rollup.
        if (ingest != (ulong)Ingest)
        {
            string own = Ingest == IngestMode.Leader ? "leader" : "certified";
            return Refusals.Of(PeerFault.OtherIngest, $"This node has --ingest {own}, and the peer has not.");
        }

        double skew = Math.Abs((double)clock - scope.Now.ToUnixTimeMilliseconds()) / 1000;
        double limit = options.MaxClockSkew.TotalSeconds;
        return skew > limit
            ? Refusals.Of(PeerFault.ClockSkew, Invariant($"The clocks differ by {skew:F1} s; the limit is {limit} s."))
            : null;
    }

    /// <summary>This node's second frame, and the key that it proves. Without one the node is a follower.</summary>
    internal async Task<(PeerFrame Proof, Address? Key)> ProveAsync(bool isDialer, byte[] own, byte[] other)
    {
        try
        {
            if (await ChooseKeyAsync(isDialer) is { } key && (isDialer || _signatures.TryTake(1)))
            {
                Signature signature = await key.SignAsync(default, MessageOf(isDialer, own, other), scope.Stopped);
                return (new(FrameKind.Proof, [], [Address.AsSpan(key.Address).ToArray(), signature.ToArray()]),
                    key.Address);
            }
        }
        catch (Exception exception) when (!scope.Stopped.IsCancellationRequested)
        {
            // A node whose signer is down must still hear the others.
            scope.Runner.Failures.Report(DutyKind.Request, null, exception);
        }

        return (new(FrameKind.Proof, [], []), null);
    }

    /// <summary>Checks a peer's second frame.</summary>
    /// <returns>Its registered key, if it has one, or why it is refused.</returns>
    internal async Task<(Address? Member, PeerRefusal? Refusal)> CheckProofAsync(
        PeerFrame proof, bool isDialer, byte[] own, byte[] other)
    {
        if (proof is { Kind: FrameKind.Proof, Items: [] })
        {
            return default;
        }

        if (proof is not { Kind: FrameKind.Proof, Items: [{ Length: Address.Length } claimed, var encoded] }
            || Signature.DecodeStrict(encoded, out Signature signature) != SignatureFault.None
            || !rollup.Domains.TryRecover(MessageOf(!isDialer, other, own).Digest, signature, out Address signer)
            || signer != new Address(claimed))
        {
            return (null, Refusals.Of(PeerFault.BadHandshake, "The peer has not signed this link's nonces."));
        }

        // A node that is behind L1 may not know the key of the peer from which it wants to catch up.
        return await IsRegisteredAsync(signer) ? (signer, null)
            : isDialer ? default
            : (null, Refusals.Of(PeerFault.UnknownKey, $"The key {signer} is no registered validator."));
    }

    /// <summary>The role is signed too. Otherwise anybody could dial two members and pass one's proof on.</summary>
    private TypedMessage MessageOf(bool isDialer, byte[] signers, byte[] others) =>
        new PeerNote(rollup.Context, 0, 0, 0, isDialer ? 1u : 0, (byte[])[.. signers, .. others]).ToMessage();

    /// <summary>A registered key. A dialer without one shows another, and so learns why it cannot join.</summary>
    private async Task<IValidatorSigner?> ChooseKeyAsync(bool isDialer)
    {
        foreach (Address key in keys.Validators)
        {
            if (await IsRegisteredAsync(key))
            {
                return keys.Find(key);
            }
        }

        return isDialer && keys.Validators is [var first, ..] ? keys.Find(first) : null;
    }

    private async ValueTask<bool> IsRegisteredAsync(Address key)
    {
        // A validator that has exited still serves in the committees that were drawn before.
        ulong slot = rollup.Timetable.Consensus.BuildingSlotAt(scope.Now) ?? 0;
        ulong epoch = (ulong)rollup.Committees.SlotsPerEpoch;
        foreach (ulong near in (ulong[])[slot, slot - Math.Min(slot, epoch), slot + epoch])
        {
            if ((await committees.OfSlot(near))?.IndexOf(key) >= 0)
            {
                return true;
            }
        }

        return options.IsRegistered is { } isRegistered && await isRegistered(key, scope.Stopped);
    }
}
