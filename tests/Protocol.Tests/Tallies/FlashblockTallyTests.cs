using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Tests.Messages;

namespace Cloud.Protocol.Tests.Tallies;

public sealed class FlashblockTallyTests
{
    private static readonly Hash256 Block = Signers.Seed;
    private readonly FlashblockTally _tally = new(Signers.Context, Signers.Slot, Signers.Proposer, 2, Signers.Committee);

    [Fact]
    public void A_quorum_gives_a_certificate_that_proves_itself_and_reads_back()
    {
        Assert.Null(_tally.Add(3, Block, Sign(3, Block, 0, 1, 2, 3)));

        // The same members again, and one who is none.
        Assert.Null(_tally.Add(3, Block, [.. Sign(3, Block, 0, 1, 2, 3), (Signers.Outsider, default)]));
        FlashblockCertificate certificate = _tally.Add(3, Block, Sign(3, Block, 4))!;
        Assert.Equal(new CertificateCheck.Valid(5), certificate.Check(Signers.Domains, Signers.Committee));
        Assert.Equal(certificate, Assert.IsType<Decoded<FlashblockCertificate>.Ok>(FlashblockCertificate.Decode(certificate.Encode())).Value);
        Assert.IsNotType<CertificateCheck.Valid>((certificate with { Index = 4 }).Check(Signers.Domains, Signers.Committee));
    }

    [Fact]
    public void Signatures_on_another_block_or_flashblock_do_not_count_together()
    {
        Hash256 other = Keccak256.Hash([1]);
        Assert.Null(_tally.Add(3, Block, Sign(3, Block, 0, 1)));
        Assert.Null(_tally.Add(3, other, Sign(3, other, 2, 3, 4)));
        Assert.Null(_tally.Add(5, Block, Sign(5, Block, 2, 3, 4)));
        Assert.Null(_tally.Newest);
    }

    [Fact]
    public void What_is_older_than_the_newest_certificate_says_nothing_more()
    {
        Assert.NotNull(_tally.Add(7, Block, Sign(7, Block, 0, 1, 2, 3, 4)));
        Assert.Null(_tally.Add(6, Block, Sign(6, Block, 0, 1, 2, 3, 4)));
        Assert.Equal(7u, _tally.Newest!.Index);
    }

    private static (Address, Signature)[] Sign(uint index, Hash256 block, params int[] members)
    {
        Statement statement = new(Duty.FlashblockAttestation(Signers.Slot, Signers.Proposer, 2, index), block);
        return [.. members.Select(member => (Signers.Committee.Members[member], Signers.Sign(Signers.Committee.Members[member], statement)))];
    }
}
