using Cloud.Ethereum.Crypto;

namespace Cloud.Protocol.Tests.Crypto;

public sealed class SelfTestsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_recovery_passes_only_if_every_signer_is_right(bool isWrong) => Assert.Equal(
        !isWrong,
        SelfTests.Recovers((digests, signatures, signers) =>
        {
            Secp256k1Batch.Recover(digests, signatures, signers);
            signers[^1] = isWrong ? signers[0] : signers[^1];
        }));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_prover_passes_only_if_every_cell_proof_is_right(bool isWrong) => Assert.Equal(
        !isWrong,
        SelfTests.Proves(Kzg.FieldElementsPerBlob, (blob, commitment, proofs) =>
        {
            byte[] cells = new byte[Kzg.CellsPerExtendedBlob * Kzg.CellLength];
            Assert.Equal(KzgFault.None, Kzg.CommitAndProveCells(blob, commitment, cells, proofs));
            proofs.AsSpan(Kzg.ProofLength, isWrong ? Kzg.ProofLength : 0).CopyTo(proofs);
        }));

    [Theory]
    [InlineData(null, true)]
    [InlineData("ON", true)]
    [InlineData("off", false)]
    [InlineData("of", false)]
    public void Any_setting_but_on_turns_the_fast_paths_off(string? setting, bool isOn) =>
        Assert.Equal(isOn, FastPaths.Allows(setting));
}
