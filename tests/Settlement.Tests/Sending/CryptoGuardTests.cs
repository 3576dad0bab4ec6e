using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Pool;
using Cloud.Execution.Verification;
using Cloud.L1.Blobs;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Sending;

/// <summary>Wrong results are planted in the caches, as a fast path or a bad memory chip would leave them.</summary>
/// <remarks>All tests that turn the fast paths off are here: other tests only run slower meanwhile.</remarks>
[Collection(OwnAnvilCollection.Name)]
public sealed class CryptoGuardTests : IDisposable
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => FastPaths.Fault = null;

    [Fact]
    [Trait("Category", "EndToEnd")]
    public async Task A_cell_proof_that_L1_refuses_is_replaced_by_that_of_c_kzg_and_the_transaction_lands()
    {
        await using Anvil anvil = await Anvil.StartAsync();
        byte[] blob = BlobOf("a wrong proof");
        BlobSidecar sidecar = BlobSidecarBuilder.Build([blob]);
        byte[] right = sidecar.CellProofs[0].ToArray();
        right.AsSpan(Kzg.ProofLength, Kzg.ProofLength)
            .CopyTo(MemoryMarshal.AsMemory(sidecar.CellProofs[0].Memory).Span);
        Assert.NotEqual(right, KnownBlobs.Prove(blob).CellProofs.ToArray());
        IL1Signer key = Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(Anvil.RichKey)).Signer;
        TimeSpan poll = TimeSpan.FromMilliseconds(10);
        L1Sender sender = new(anvil.Client, key, Anvil.ChainId, TimeSpan.FromMinutes(2), poll, TimeProvider.System);

        SenderOutcome outcome =
            await sender.SendAsync(new L1Request(key.Address, default) { Sidecar = sidecar }, Cancel);

        Assert.IsType<SenderOutcome.Mined>(outcome);
        Assert.Equal(right, KnownBlobs.Prove(blob).CellProofs.ToArray());
        Assert.Equal("A blob had other cell proofs than c-kzg computes.", FastPaths.Fault);
        Assert.False(FastPaths.AreOn);
    }

    [Fact]
    public void A_wrong_commitment_does_not_make_a_stored_blob_unreadable()
    {
        Assert.False(BlobCheck.Is(BlobOf("a right commitment"), Keccak256.Hash([1])));
        Assert.Null(FastPaths.Fault);

        byte[] other = BlobOf("a wrong commitment");
        ProvenBlob proven = KnownBlobs.Prove(other);
        MemoryMarshal.AsMemory(proven.Commitment.Memory).Span[^1] ^= 1;
        Assert.NotEqual(proven.VersionedHash, KnownBlobs.HashOf(other));

        Assert.True(BlobCheck.Is(other, proven.VersionedHash));
        Assert.Equal("A blob had another commitment than c-kzg computes.", FastPaths.Fault);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_wrong_sender_does_not_make_a_valid_chunk_invalid(bool isInLaterFlashblock)
    {
        TestBlockRules rules = new(1_000_000, 12);
        using TestChain chain = new(rules);
        var start = chain.Mark();
        ChunkData prefix = chain.Build(1, default, Anvil.Rich, 1, 1).Chunks[0];
        using TestChain longer = new(rules);
        ChunkData whole = longer.Build(1, default, Anvil.Rich, 1, 3).Chunks[0];
        TransactionRules decoding = new() { ChainId = TestRollup.L2ChainId };
        ImmutableArray<Transaction> transactions = [.. whole.Transactions.Select(
            raw => Assert.IsType<TransactionDecoding.Decoded>(Transaction.Decode(raw.Span, decoding)).Transaction)];
        Assert.True(transactions[^1].TryGetSender(out Address sender));
        typeof(Transaction).GetField("_sender", BindingFlags.Instance | BindingFlags.NonPublic)!
            .SetValue(transactions[^1], Anvil.Rich);

        using ChunkVerification session = new ChunkVerifier(new SenderCache(), TimeProvider.System, 1).Open(
            new WorldStateLayer(start.Layer, 1),
            rules.ContextOf(start.Head, start.Hash, 1, 0, Anvil.Rich, chain),
            rules.LimitsAfter(default(ChunkLimits)));
        if (isInLaterFlashblock)
        {
            Assert.IsType<VerificationResult.Valid>(Append(transactions[..1], prefix.Header.Block));
        }

        Assert.IsType<VerificationResult.Valid>(
            Append(transactions[(isInLaterFlashblock ? 1 : 0)..], whole.Header.Block));
        Assert.Equal(sender, transactions[^1].KnownSender);
        Assert.Contains("libsecp256k1", FastPaths.Fault, StringComparison.Ordinal);

        VerificationResult Append(ImmutableArray<Transaction> part, BlockHeader header) =>
            session.Append(part, header, DateTimeOffset.MaxValue, Cancel);
    }

    private static byte[] BlobOf(string name)
    {
        byte[] blob = new byte[Kzg.BlobLength];
        TestRollup.Key(name).AsSpan(1).CopyTo(blob.AsSpan(1));
        return blob;
    }
}
