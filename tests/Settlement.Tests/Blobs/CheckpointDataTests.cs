using System.Collections.Immutable;
using System.IO.Compression;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Tests.Support;
using FsCheck;
using FsCheck.Fluent;

namespace Cloud.Settlement.Tests.Blobs;

public sealed class CheckpointDataTests(ITestOutputHelper output)
{
    private static readonly BlobAttestations Nobody = new(AttestationKind.Executed, 0, []);

    [Fact]
    public void A_checkpoint_survives_blobs() =>
        Check.One(Config.QuickThrowOnFailure.WithMaxTest(200), Prop.ForAll(
            (from chunks in Gen.Choose(1, 12)
             from transactions in Gen.Choose(0, 40)
             from seed in Gen.Choose(0, int.MaxValue)
             select (chunks, transactions, seed)).ToArbitrary(),
            x =>
            {
                CheckpointData data = SampleCheckpoint.Of(x.chunks, x.transactions, x.seed);
                Assert.Null(data.Check());
                Assert.True(data.ToFrame(Nobody).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
                Assert.True(BlobFrame.Decode(blobs).TryGet(out BlobFrame? frame, out _));
                Assert.Equal(new BlobResult<CheckpointData>.Ok(data), CheckpointData.FromFrame(frame));
                Assert.True(CheckpointBody.Pack(data, Nobody).Encode().TryGet(out blobs, out _));
                Assert.True(BlobFrame.Decode(blobs).TryGet(out frame, out _));
                Assert.Equal(new BlobResult<CheckpointData>.Ok(data), CheckpointData.FromFrame(frame));
            }));

    [Fact]
    public async Task The_blobs_that_are_proven_early_are_those_that_are_posted_and_a_slot_with_a_gap_has_none()
    {
        CheckpointData data = SampleCheckpoint.Of(12, 150, 3);
        using EarlyProofs proofs = new();
        Assert.Empty(data.Chunks.RemoveAt(1).SelectMany(proofs.Add));

        Hash256[] proven = await Task.WhenAll(data.Chunks.SelectMany(proofs.Add));
        Assert.NotEmpty(proven);
        Assert.True(CheckpointBody.Pack(data, Nobody).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        Assert.Equal(proven, blobs.Skip(1).Take(proven.Length).Select(static blob => KnownBlobs.HashOf(blob.Span)!.Value));
    }

    [Fact]
    public async Task No_thread_that_proves_blobs_has_a_lower_priority_than_its_process()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux has a niceness for each thread.");
        using EarlyProofs proofs = new();
        Assert.NotEmpty(await Task.WhenAll(SampleCheckpoint.Of(12, 150, 3).Chunks.SelectMany(proofs.Add)));

        Assert.Single(Directory.GetDirectories("/proc/self/task").Select(FindNiceness).OfType<string>().Distinct());

        static string? FindNiceness(string thread)
        {
            try
            {
                // proc_pid_stat(5): the niceness is the 17th field after the name, which can hold spaces.
                string stat = File.ReadAllText(Path.Combine(thread, "stat"));
                return stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[16];
            }
            catch (IOException)
            {
                // The thread has ended.
                return null;
            }
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(8)]
    public void A_body_that_was_begun_is_completed_to_the_same_bytes_also_twice_and_not_for_a_checkpoint_with_fewer_chunks(int added)
    {
        CheckpointData data = SampleCheckpoint.Of(8, 40, 100 + added), shorter = data with { Chunks = data.Chunks[..2] };
        using BegunBody begun = new(data.Chunks[0].Header.Hash);
        Array.ForEach([.. data.Chunks.Take(added)], chunk => begun.Add(chunk));
        foreach (CheckpointData packed in added > 0 ? (CheckpointData[])[shorter, data, data] : [data])
        {
            Assert.Equal(CheckpointBody.Pack(packed, Nobody), BegunBody.Pack(packed, Nobody));
        }

        Assert.Empty(begun.Add(SampleCheckpoint.Of(1, 3_000, 1).Chunks[0]));
    }

    [Fact]
    public void A_full_blob_is_known_before_the_chunks_that_follow()
    {
        CheckpointData data = SampleCheckpoint.Of(8, 500, 3);
        using CheckpointBody stream = new();
        List<Bytes> early = [];
        foreach (ChunkData chunk in data.Chunks)
        {
            stream.Add(chunk);
            for (int i = early.Count; i < stream.FullBlobs; i++)
            {
                early.Add(stream.FullBlob(i));
            }
        }

        Assert.True(early.Count >= 3, $"{early.Count}");
        BlobAttestations some = new(AttestationKind.Executed, 1, [default]);
        foreach (BlobAttestations attestations in (BlobAttestations[])[Nobody, some])
        {
            Assert.True(CheckpointBody.Pack(data, attestations).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
            Assert.Equal(early, blobs.Skip(1).Take(early.Count));
        }
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(10, true)]
    public void A_chunk_with_more_transactions_than_fit_its_bytes_is_not_unpacked(int length, bool isUnpacked)
    {
        CheckpointData data = SampleCheckpoint.Of(1, 0, 1);
        ImmutableArray<Bytes> tiny = [.. Enumerable.Repeat<Bytes>(new byte[length], 65_536)];
        byte[] body = (data with { Chunks = [data.Chunks[0] with { Transactions = tiny }] }).Encode();

        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.False(CheckpointData.Decode(body).TryGet(out _, out _));
        Assert.Equal(isUnpacked, GC.GetAllocatedBytesForCurrentThread() - before > body.Length);
    }

    [Fact]
    public void Mutated_streams_give_consistent_data_or_a_refusal()
    {
        Random random = new(6);
        byte[] good = [.. SampleCheckpoint.Of(3, 4, 1).Chunks.SelectMany(ItemOf), .. SampleCheckpoint.Of(3, 4, 1).Header.Encode()];
        for (int i = 0; i < 3_000; i++)
        {
            byte[] body = [.. good];
            body[random.Next(body.Length)] ^= (byte)(1 << random.Next(8));
            body = random.Next(10) == 0 ? body[..random.Next(body.Length)] : body;
            byte[] compressed = new byte[body.Length + 1024];
            Assert.True(BrotliEncoder.TryCompress(body, compressed, out int length, 1, 22));
            if (CheckpointData.FromFrame(new BlobFrame(Nobody, compressed[..length], body.Length, BodyCompression.BrotliByChunk)).TryGet(out CheckpointData? data, out BlobRefusal? reason))
            {
                Assert.Null(data.Check());
            }
            else
            {
                Assert.NotEmpty(reason.Message);
            }
        }
    }

    [Fact]
    public void Mutated_bodies_give_consistent_data_or_a_refusal()
    {
        Random random = new(5);
        byte[] good = SampleCheckpoint.Of(4, 6, 1).Encode();
        int refused = 0;
        for (int i = 0; i < 20_000; i++)
        {
            byte[] body = [.. good];
            for (int flips = random.Next(1, 3); flips > 0; flips--)
            {
                body[random.Next(body.Length)] ^= (byte)(1 << random.Next(8));
            }

            body = random.Next(10) == 0 ? body[..random.Next(body.Length)] : body;
            if (CheckpointData.Decode(body).TryGet(out CheckpointData? data, out BlobRefusal? reason))
            {
                Assert.Equal(body, data.Encode());
            }
            else
            {
                Assert.NotEmpty(reason.Message);
                refused++;
            }
        }

        // Every bit is covered by the header's hashes, apart from the header itself.
        Assert.True(refused > 18_000, $"{refused}");
    }

    [Fact]
    public void Chunks_that_are_not_the_header_s_are_refused()
    {
        CheckpointData good = SampleCheckpoint.Of(3, 2, 1);
        ChunkData last = good.Chunks[2];
        CheckpointData[] bad =
        [
            good with { Chunks = good.Chunks.RemoveAt(2) },
            good with { Chunks = [good.Chunks[1], good.Chunks[0], last] },
            good with { Chunks = good.Chunks.SetItem(2, last with { Transactions = last.Transactions.RemoveAt(0) }) },
            good with { Chunks = good.Chunks.SetItem(2, SampleCheckpoint.Of(3, 2, 2).Chunks[2]) },
            good with { Header = SampleCheckpoint.Of(3, 2, 3).Header },
        ];
        foreach (CheckpointData data in bad)
        {
            Assert.IsType<BlobRefusal.Inconsistent>(data.Check());
        }
    }

    [Fact]
    public void A_decompression_bomb_is_cut_off_at_the_declared_length_which_has_a_limit()
    {
        byte[] zeros = new byte[64 << 20];
        byte[] bomb = new byte[1 << 16];
        Assert.True(BrotliEncoder.TryCompress(zeros, bomb, out int length, 5, 24));
        Bytes body = bomb[..length];
        Assert.IsType<BlobRefusal.BadCompression>(Refusal(new BlobFrame(Nobody, body, 1000, BodyCompression.Brotli)));
        Assert.IsType<BlobRefusal.BadCompression>(Refusal(new BlobFrame(Nobody, body, BlobFrame.MaxBodyLength, BodyCompression.Brotli)));
        Assert.IsType<BlobRefusal.TooLarge>(Refusal(new BlobFrame(Nobody, body, BlobFrame.MaxBodyLength + 1, BodyCompression.Brotli)));
        Assert.IsType<BlobRefusal.BadCompression>(Refusal(new BlobFrame(Nobody, new byte[100], 100, BodyCompression.Brotli)));
        Assert.IsType<BlobRefusal.BadCompression>(Refusal(new BlobFrame(Nobody, new byte[100], 99, BodyCompression.None)));
        Assert.IsType<BlobRefusal.BadBody>(Refusal(new BlobFrame(Nobody, new byte[100], 100, BodyCompression.None)));
    }

    [Fact]
    public void Under_load_all_blobs_but_the_last_are_full()
    {
        // 6 chunks with 400 transfers each, whose signatures do not compress.
        CheckpointData data = SampleCheckpoint.Of(6, 400, 9);
        BlobFrame frame = data.ToFrame(Nobody);
        Assert.True(frame.Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        Assert.True(blobs.Length >= 2, $"{blobs.Length}");
        int before = BlobFrame.Capacity(blobs.Length - 1, 0);
        double fill = (double)before / ((blobs.Length - 1) * Kzg.BlobLength);
        output.WriteLine($"{data.Encode().Length} bytes, {frame.Body.Length} compressed, {blobs.Length} blobs, fill of all but the last {fill:P2}");
        Assert.True(frame.Body.Length > before);
        Assert.True(fill >= 0.97);
    }

    [Fact]
    public void A_sidecar_holds_verified_proofs_and_refuses_what_is_no_blob()
    {
        Assert.True(SampleCheckpoint.Of(2, 3, 4).ToFrame(Nobody).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        BlobSidecar sidecar = BlobSidecarBuilder.Build(blobs);
        Assert.Equal((1, 1, 1, 1), (sidecar.Blobs.Length, sidecar.Commitments.Length, sidecar.CellProofs.Length, sidecar.VersionedHashes.Length));
        Assert.Equal(Kzg.VersionedHash(sidecar.Commitments[0].Span), sidecar.VersionedHashes[0]);
        Assert.Throws<ArgumentException>(() => BlobSidecarBuilder.Build([]));
        Assert.ThrowsAny<Exception>(() => BlobSidecarBuilder.Build([new byte[10]]));
        byte[] high = new byte[Kzg.BlobLength];
        high.AsSpan(0, 32).Fill(0xff);
        Assert.ThrowsAny<Exception>(() => BlobSidecarBuilder.Build([high]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3000)]
    [InlineData(4095)]
    public void An_opening_verifies_at_its_field_element_and_nowhere_else(int element)
    {
        byte[] blob = Support.Sidecars.One.Blobs[0].ToArray();
        for (int i = 0; i < Kzg.FieldElementsPerBlob; i++)
        {
            blob[(i * 32) + 30] = (byte)(i >> 8);
            blob[(i * 32) + 31] = (byte)i;
        }

        byte[] commitment = new byte[Kzg.CommitmentLength];
        Assert.Equal(KzgFault.None, Kzg.CommitToBlob(blob, commitment));
        (Hash256 value, Bytes proof) = BlobOpening.Open(blob, element);
        Assert.Equal(blob.AsSpan(element * 32, 32).ToArray(), value.ToArray());
        Hash256 point = BlobOpening.PointOf(element);
        Hash256 elsewhere = BlobOpening.PointOf((element + 1) % Kzg.FieldElementsPerBlob);
        Assert.Equal(KzgFault.None, Kzg.VerifyPoint(commitment, Hash256.AsSpan(in point), value.ToArray(), proof.Span));
        Assert.NotEqual(KzgFault.None, Kzg.VerifyPoint(commitment, Hash256.AsSpan(in elsewhere), value.ToArray(), proof.Span));
    }

    private static byte[] ItemOf(ChunkData chunk)
    {
        // A body of one chunk is [version, header, [chunk]]: the chunk is its last item.
        RlpReader body = new(new CheckpointData(SampleCheckpoint.Of(1, 0, 1).Header, [chunk]).Encode());
        Assert.True(body.TryReadList(out RlpReader fields));
        Assert.True(fields.TryReadUInt64(out _) && fields.TryReadItem(out _));
        Assert.True(fields.TryReadList(out RlpReader chunks));
        Assert.True(chunks.TryReadItem(out ReadOnlySpan<byte> item));
        return item.ToArray();
    }

    private static BlobRefusal Refusal(BlobFrame frame) => Assert.IsType<BlobResult<CheckpointData>.Refused>(CheckpointData.FromFrame(frame)).Reason;
}
