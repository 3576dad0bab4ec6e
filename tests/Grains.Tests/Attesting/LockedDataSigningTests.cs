using Cloud.Consensus.Signing;
using Cloud.Grains.Signing;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Signing;

namespace Cloud.Grains.Tests.Attesting;

public sealed class LockedDataSigningTests : IDisposable
{
    private const ulong Slot = TestRollup.Slot;

    private static readonly Hash256 Checkpoint = TestRollup.Digest("checkpoint");
    private static readonly LockedBlobs Blobs = new([TestRollup.Digest("blob")]);

    private readonly TestRollup _rollup = new();
    private readonly SigningHost _host;

    public LockedDataSigningTests() => _host = new SigningHost(_rollup);

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Blobs_are_signed_only_with_a_recorded_lock_vote_and_again_after_a_restart()
    {
        Assert.Equal(_rollup.Proposer, SignerOf(await SignAsync(Checkpoint, Blobs), Blobs));
        ValidatorHistory history = await (await _host.OpenAsync()).ExportAsync(_rollup.Proposer);
        Assert.Equal(Duty.CheckpointAttestation(Slot, AttestationKind.Locked), Assert.Single(history.Signed).Duty);

        // Another compressor gives other blobs for the same checkpoint, which is no equivocation.
        LockedBlobs others = new([TestRollup.Digest("other blob")]);
        Assert.Equal(_rollup.Proposer, SignerOf(await SignAsync(Checkpoint, others), others));
        Assert.IsType<LedgerOutcome.Refused>(await SignAsync(TestRollup.Digest("fork"), Blobs));
    }

    [Fact]
    public async Task A_key_that_has_left_the_slot_signs_no_blobs_for_it()
    {
        Statement later = new(Duty.CheckpointAttestation(Slot + 1, AttestationKind.Executed), Checkpoint);
        SigningLedger ledger = await _host.OpenAsync();
        Assert.IsType<LedgerOutcome.Signed>(
            await ledger.SignAsync(later.Duty, _rollup.Settings.Domains.MessageOf(later)));
        Assert.IsType<LedgerOutcome.Refused>(await SignAsync(Checkpoint, Blobs));
    }

    private async Task<LedgerOutcome> SignAsync(Hash256 checkpoint, LockedBlobs blobs) =>
        await (await _host.OpenAsync()).SignLockedDataAsync(Slot, checkpoint, blobs);

    private Address SignerOf(LedgerOutcome outcome, LockedBlobs blobs)
    {
        Hash256 digest = blobs.MessageOf(_rollup.Settings.Context, Slot, Checkpoint).Digest;
        Signature signature = Assert.IsType<LedgerOutcome.Signed>(outcome).Signature;
        Assert.True(_rollup.Settings.Domains.TryRecover(digest, signature, out Address signer));
        return signer;
    }
}
