using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Tests.Locks;

public sealed class SignedEntryTests
{
    private static readonly Duty[] Signed =
    [
        Duty.CheckpointAttestation(3, AttestationKind.Executed),
        Duty.CheckpointAttestation(3, AttestationKind.Locked),
        Duty.CheckpointAttestation(5, AttestationKind.Executed),
        Duty.ChunkAttestation(6, default, 0, AttestationKind.Executed),
    ];

    [Theory]
    [InlineData(3UL, 0UL)]
    [InlineData(5UL, 4UL)]
    [InlineData(8UL, 6UL)]
    public void An_entry_tells_of_the_checkpoints_that_were_signed_before_its_slot(ulong slot, ulong unlockedFrom) =>
        Assert.Equal(unlockedFrom, SignedEntry.UnlockedFromOf(slot, Signed, default));

    [Theory]
    [InlineData(4UL, 5UL, 6UL)]
    [InlineData(4UL, 6UL, 4UL)]
    [InlineData(6UL, 7UL, 6UL)]
    public void An_attestation_is_left_out_only_where_its_slot_has_lapsed(ulong from, ulong before, ulong unlockedFrom) =>
        Assert.Equal(unlockedFrom, SignedEntry.UnlockedFromOf(8, Signed, new LapsedSlots(from, before)));

    [Fact]
    public void A_vote_to_lock_never_lapses() => Assert.Equal(4UL, SignedEntry.UnlockedFromOf(8, Signed, new LapsedSlots(0, 7)));
}
