using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Tests.Support;

/// <summary>Checkpoints whose parts fit together, though nobody has executed them.</summary>
internal static class SampleCheckpoint
{
    /// <summary>Blocks with transactions as long as a transfer, most bytes of them random as signatures are.</summary>
    public static CheckpointData Of(int chunks, int transactions, int seed, ulong slot = 7, Hash256? over = null)
    {
        Random random = new(seed);

        // The contract wants the inbox's hash, which is zero without messages.
        Hash256 inHash = over is null ? Random(random) : default;
        Address producer = new(Random(random).ToArray().AsSpan(12));
        Hash256 parent = Random(random);
        ImmutableArray<ChunkData>.Builder list = ImmutableArray.CreateBuilder<ChunkData>();
        for (int i = 0; i < chunks; i++)
        {
            ImmutableArray<Bytes>.Builder bodies = ImmutableArray.CreateBuilder<Bytes>();
            for (int j = 0; j < transactions; j++)
            {
                byte[] body = new byte[110 + random.Next(60)];
                random.NextBytes(body.AsSpan(30));
                bodies.Add(body);
            }

            BlockHeader block = new()
            {
                ParentHash = parent,
                FeeRecipient = producer,
                StateRoot = Random(random),
                Number = 100 + (ulong)i,
                GasLimit = 30_000_000,
                GasUsed = 21_000 * (ulong)Math.Max(1, transactions),
                Timestamp = 1_700_000_000 + (ulong)i,
                BaseFeePerGas = 1_000_000UL,
            };
            parent = block.ComputeHash();
            list.Add(new ChunkData(
                new ChunkHeader(slot, producer, (uint)i, i == chunks - 1, inHash, block, [.. bodies.Select(body => Keccak256.Hash(body.Span))]), bodies.ToImmutable()));
        }

        BlockHeader last = list[^1].Header.Block;
        CheckpointHeader header = new(
            slot,
            over ?? Random(random),
            100,
            (uint)chunks,
            CheckpointHeader.HashOfChunks([.. list.Select(chunk => chunk.Header.Hash)]),
            parent,
            last.StateRoot,
            inHash,
            default,
            1_700_000_000,
            producer,
            21_000);
        return new CheckpointData(header, list.ToImmutable());
    }

    private static Hash256 Random(Random random)
    {
        byte[] bytes = new byte[Hash256.Length];
        random.NextBytes(bytes);
        return new Hash256(bytes);
    }
}
