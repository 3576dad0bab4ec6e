using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.Execution.Evm.Journal;
using Cloud.Execution.Processing;

namespace Cloud.Traffic.Tests;

public sealed class RandomProgramTests
{
    private static readonly BlockContext Block = new()
    {
        ChainId = 901,
        Number = 1000,
        Timestamp = 5000,
        Coinbase = default,
        GasLimit = 30_000_000,
        BaseFee = UInt256.Zero,
        BlockHashes = new Hashes(ulong.MaxValue),
    };

    [Fact]
    public void Seed_and_number_decide_the_code()
    {
        Assert.Equal(RandomProgram.Create(1, 7), RandomProgram.Create(1, 7));
        Assert.NotEqual(RandomProgram.Create(1, 7), RandomProgram.Create(1, 8));
        Assert.NotEqual(RandomProgram.Create(1, 7), RandomProgram.Create(2, 7));
    }

    [Fact]
    public void Every_program_succeeds_and_notices_a_missing_hash_near_the_block_or_at_the_end_of_the_window()
    {
        using BlockExecution execution = new();
        for (int number = 0; number < 100; number++)
        {
            Bytes right = Run(execution, number, Block);
            foreach (ulong depth in (ulong[])[1, 2, 3, 256])
            {
                BlockContext faulty = Block with { BlockHashes = new Hashes(Block.Number - depth) };
                Assert.NotEqual(right, Run(execution, number, faulty));
            }
        }
    }

    [Fact]
    public void Some_program_notices_each_field_of_the_block()
    {
        using BlockExecution execution = new();
        BlockContext[] others =
        [
            Block with { ChainId = 902 },
            Block with { Timestamp = 5001 },
            Block with { Coinbase = SystemContracts.BeaconRoots },
            Block with { GasLimit = 29_000_000 },
            Block with { BaseFee = UInt256.One },
            Block with { BlobBaseFee = 2UL },
            Block with { PrevRandao = Keccak256.OfEmpty },
        ];
        Assert.All(others, other => Assert.Contains(
            Enumerable.Range(0, 50), number => Run(execution, number, Block) != Run(execution, number, other)));
    }

    private static Bytes Run(BlockExecution execution, int number, BlockContext block)
    {
        execution.Open(EmptyState.Instance, ForkRules.Osaka, block);
        TransactionFields creation = new() { Data = RandomProgram.Create(1, number), GasLimit = RandomProgram.Gas };
        Receipt receipt = Assert.IsType<TransactionResult.Included>(execution.Simulate(creation, default)).Receipt;
        Assert.True(receipt.Succeeded);
        return Assert.Single(receipt.Logs).Data;
    }

    private sealed class Hashes(ulong missing) : IBlockHashes
    {
        public Hash256 GetBlockHash(ulong number) =>
            number == missing ? default : Keccak256.Hash(BitConverter.GetBytes(number));
    }
}
