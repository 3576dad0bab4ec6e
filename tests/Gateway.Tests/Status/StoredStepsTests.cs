using Cloud.Gateway.Status;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Tests.Status;

/// <summary>The folder <c>status</c> has these bytes. If they must change, the old ones need a migration.</summary>
public sealed class StoredStepsTests
{
    private static readonly Hash256 Sent = Hash256.Parse($"0x0102030405060708{new string('f', 48)}");
    private static readonly TransactionPlace Place = new(4, 1, Filled('a'), new BlockId(42, Filled('b')));

    private static readonly BatchCertificate Certificate = new(
        new SigningContext(1, default),
        new BatchHeader(new BatchRound(4, 2), default, 9, 100, Filled('d'), Filled('e')),
        BatchScheme.Ecdsa,
        (byte[])[1],
        (byte[])[2]);

    [Theory]
    [InlineData("pending")]
    [InlineData("stored")]
    [InlineData("ordered")]
    [InlineData("preconfirmed")]
    [InlineData("proposed")]
    [InlineData("attested")]
    public void A_status_is_written_and_read_as_these_bytes(string name)
    {
        const string Slot = "0400000000000000", Chunk = "01000000";
        string place = $"{Slot}{Chunk}{Digits('a')}2a00000000000000{Digits('b')}";

        // A certificate has the form of its message, after its length. A list begins with its count.
        string certificate = $"7b{Convert.ToHexStringLower(Certificate.Encode())}";
        (TransactionStatus Status, string Bytes) stored = name switch
        {
            "pending" => (new TransactionStatus.Pending(), "00"),
            "stored" => (new TransactionStatus.Stored(Certificate, [Filled('1')]), $"01{certificate}01{Digits('1')}"),
            "ordered" => (new TransactionStatus.Ordered(Certificate, [Filled('1')], Certificate, [Filled('2')]),
                $"02{certificate}01{Digits('1')}{certificate}01{Digits('2')}"),
            "preconfirmed" => (new TransactionStatus.Preconfirmed(4, 1, 7, Filled('c')),
                $"03{Slot}{Chunk}07000000{Digits('c')}"),
            "proposed" => (new TransactionStatus.Proposed(Place), $"04{place}"),
            _ => (new TransactionStatus.Attested(Place), $"05{place}"),
        };

        // No flashblock, one status, and one transaction: its key, and one step with the status's index and the ticks.
        byte[] expected = Convert.FromHexString($"0001{stored.Bytes}01" + "0807060504030201" + "01000080b5f7f57f9f08");
        ChunkBody body = new();
        StatusEntry step = new(stored.Status, DateTimeOffset.UnixEpoch, null);
        body.Add(Sent, default(StatusHistory).Append(step, default));
        Assert.Equal(expected, StoredForm.Expand(body.Encode()));

        ChunkBody read = ChunkBody.Decode(StoredForm.Compress(expected));
        Assert.IsType(stored.Status.GetType(), Assert.Single(read.StepsOf(Sent).ToSteps()).Status);
        Assert.Equal(expected, StoredForm.Expand(read.Encode()));
    }

    private static string Digits(char digit) => new(digit, 64);

    private static Hash256 Filled(char digit) => Hash256.Parse($"0x{Digits(digit)}");
}
