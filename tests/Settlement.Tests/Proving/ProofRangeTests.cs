using Cloud.Ethereum.Crypto;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Proving;

public sealed class ProofRangeTests
{
    private static readonly RollupClock Clock = new(0, 1, EpochSlots: 10, InclusionWindow: 2, 2, ProofWindow: 48);

    /// <param name="chain">Slots; + is inside a batch, p a prefix, w has a withdrawal, d consumes a deposit.</param>
    /// <param name="now">The slot on L1.</param>
    /// <param name="end">The slot at which the proof ends; null for no proof.</param>
    [Theory]
    [InlineData("1 2", 10, null)]
    [InlineData("1 2", 11, 2)]
    [InlineData("1 2 10", 10, 2)]
    [InlineData("8+ 12+", 13, null)]
    [InlineData("1 8+ 12+", 13, 1)]
    [InlineData("1 8+d 12+ 13 14", 15, 13)]
    [InlineData("1+ 8 9+ 15 16+ 25", 30, null)]
    [InlineData("1+ 8 9+ 15 16+ 25", 41, 25)]
    [InlineData("1+ 8 38+ 42 43+ 45", 46, 42)]
    [InlineData("1+w 8", 11, 8)]
    [InlineData("1+w 8 9 15+ 16", 21, 9)]
    [InlineData("1+ 8 12+w 15", 21, 15)]
    [InlineData("1+w 8 12+ 15", 41, 15)]
    [InlineData("1+ 8 11 12 21", 21, 12)]
    [InlineData("1 2p", 11, 2)]
    public void A_proof_ends_with_an_epoch_or_its_last_batch_and_waits_while_the_chain_is_quiet(
        string chain, ulong now, int? end)
    {
        List<FollowedCheckpoint> followed = [Of(CheckpointRecord.Genesis(default))];
        ulong deposits = 0;
        foreach (string word in chain.Split(' '))
        {
            deposits += word.Contains('d', StringComparison.Ordinal) ? 1UL : 0;
            Hash256 blobs = Keccak256.Hash([1]);
            CheckpointRecord record = new(
                default,
                word.Contains('+', StringComparison.Ordinal) ? CheckpointRecord.MarkOf(blobs) : blobs,
                ulong.Parse(word.TrimEnd('+', 'w', 'd', 'p'), null),
                deposits);
            followed.Add(Of(record) with
            {
                MayHaveWithdrawals = word.Contains('w', StringComparison.Ordinal),
                Attestations = word.EndsWith('p') ? new(PrefixKinds.EndingWith(0), 0, []) : null,
            });
        }

        int? place = ProofRange.FindEnd(followed, 0, Clock, now);
        Assert.Equal(end, place is { } to ? (int)followed[to].Posted.Record.Slot : null);

        static FollowedCheckpoint Of(CheckpointRecord record) =>
            new(new PostedCheckpoint(0, record, default, 0, default), null, null!, default, null);
    }
}
