using Cloud.Protocol.Messages;
using static Cloud.Protocol.Tests.Messages.Signers;

namespace Cloud.Protocol.Tests.Messages;

/// <summary>Who breaks a promise about locks is proven to have done so by signatures alone.</summary>
public sealed class LockEvidenceTests
{
    private static readonly CheckpointHeader Below = At(Slot, Seed);
    private static readonly CheckpointHeader Locked = At(Slot + 1, Below.Hash);

    [Fact]
    public void An_entry_that_denies_a_vote_is_proven_whichever_was_signed_first()
    {
        Evidence.FalseEntry evidence = Entry(OtherMember, OtherMember, entered: Slot + 3, unlockedFrom: Slot);
        Assert.Equal(new EvidenceVerdict.Proven(Offence.FalseSlotEntry, OtherMember), evidence.Verify(Domains));
        Assert.Equal(evidence, Assert.IsType<Decoded<Evidence>.Ok>(Evidence.Decode(evidence.Encode())).Value);
    }

    [Fact]
    public void An_entry_that_names_the_vote_or_of_an_earlier_slot_or_of_another_key_proves_nothing()
    {
        Assert.IsType<EvidenceVerdict.NotProven>(Entry(OtherMember, OtherMember, Slot + 3, unlockedFrom: Slot + 2).Verify(Domains));
        Assert.IsType<EvidenceVerdict.NotProven>(Entry(OtherMember, OtherMember, Slot + 1, unlockedFrom: 0).Verify(Domains));
        Assert.IsType<EvidenceVerdict.NotProven>(Entry(OtherMember, Proposer, Slot + 3, unlockedFrom: 0).Verify(Domains));
    }

    [Fact]
    public void Who_voted_for_a_lock_and_attests_what_passes_it_by_is_proven_to_have_broken_its_word()
    {
        CheckpointHeader later = At(Slot + 2, Below.Hash);
        Evidence.LockPassedBy evidence = PassedBy(later, Committee.Members[0]);
        Assert.Equal(new EvidenceVerdict.Proven(Offence.LockPassedBy, Committee.Members[0]), evidence.Verify(Domains));
        Assert.Equal(evidence, Assert.IsType<Decoded<Evidence>.Ok>(Evidence.Decode(evidence.Encode())).Value);
        Assert.IsType<CertificateCheck.Valid>(evidence.Lock.Check(Domains, Committee));
    }

    [Fact]
    public void Who_did_not_vote_or_attests_what_stands_on_the_lock_or_comes_long_after_it_has_broken_nothing()
    {
        CheckpointHeader later = At(Slot + 2, Below.Hash);
        Assert.IsType<EvidenceVerdict.NotProven>(PassedBy(later, Committee.Members[6]).Verify(Domains));
        Assert.IsType<EvidenceVerdict.NotProven>((PassedBy(At(Slot + 2, Locked.Hash), Committee.Members[0]) with { Below = Locked }).Verify(Domains));
        Assert.IsType<EvidenceVerdict.NotProven>(PassedBy(At(Slot + 2, Locked.Hash), Committee.Members[0]).Verify(Domains));
        Assert.IsType<EvidenceVerdict.NotProven>(PassedBy(At(Slot + 10, Below.Hash), Committee.Members[0]).Verify(Domains));
    }

    private static CheckpointHeader At(ulong slot, Hash256 parent) => new(slot, parent, 600, 1, Seed, Seed, Seed, Seed, Hash256.Zero, 1, Address.Zero, 0);

    private static Evidence.FalseEntry Entry(Address voter, Address entering, ulong entered, ulong unlockedFrom) => new(
        Context, Locked.Slot, Locked.Hash, Sign(voter, Vote), new SignedEntry(entered, unlockedFrom, Sign(entering, SignedEntry.StatementOf(entered, unlockedFrom))));

    private static Evidence.LockPassedBy PassedBy(CheckpointHeader later, Address attester) => new(
        new LockCertificate(Context, Locked, SignerSet.Of(Enumerable.Range(0, 5).Select(place => KeyValuePair.Create(place, Sign(Committee.Members[place], Vote))))),
        later,
        Below,
        Sign(attester, new Statement(Duty.CheckpointAttestation(later.Slot, AttestationKind.Executed), later.Hash)));

    private static Statement Vote => new(Duty.CheckpointAttestation(Locked.Slot, AttestationKind.Locked), Locked.Hash);
}
