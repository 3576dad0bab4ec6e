using Cloud.Ethereum.Crypto;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Rollups;

/// <summary>All validators' keys: signs once for a slot.</summary>
internal sealed class TestProposer(TestRollup rollup)
{
    private readonly Dictionary<ulong, Hash256> _signed = [];

    /// <summary>The signed publication; null where another one of the slot was signed before.</summary>
    public PublicationRequest? Sign(PublicationRequest request)
    {
        ulong slot = request.Header.Slot;
        Hash256 digest = request.DigestFor(rollup.Context);
        return _signed.TryAdd(slot, digest) || _signed[slot] == digest
            ? request.With(Secp256k1.Sign(rollup.KeyOf(rollup.CommitteeOf(slot).ProposerAt(slot)), digest))
            : null;
    }
}
