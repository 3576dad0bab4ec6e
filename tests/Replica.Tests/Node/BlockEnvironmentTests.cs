using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Replica.Feed;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Production;
using Cloud.Simulation.Doubles;

namespace Cloud.Replica.Tests.Node;

/// <summary>What a block sees of the chain below it and of L1, for its builder and for whoever checks it.</summary>
public sealed class BlockEnvironmentTests
{
    private static readonly Address Reader = Address.Parse("0x00000000000000000000000000000000000000b1");

    // Logs the hashes of the blocks 1, 2 and 3 below its own, as topics.
    private static readonly Bytes ReaderCode = Bytes.FromHex("0x6003430340600243034060014303405f5fa3");

    private readonly NodeRollup _rollup;
    private readonly ManualTime _time;

    public BlockEnvironmentTests()
    {
        GenesisConfig plain = new NodeRollup().Genesis;
        _rollup = new() { Genesis = plain with { Accounts = plain.Accounts.Add(new(Reader, 0UL, 1, ReaderCode)) } };
        _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));
    }

    [Fact]
    public void A_block_on_an_unsigned_parent_sees_the_hashes_of_its_ancestors() => VirtualRun.Run(_time, async () =>
    {
        TestNode proposer = await TestNode.OpenAsync(_rollup, _time);
        TestNode streaming = await TestNode.OpenAsync(_rollup, _time);
        List<Task<FeedOutcome>> arrivals = [];
        proposer.OnEmit = flashblock =>
            arrivals.Add(streaming.Node.FlashblockArrivedAsync(NodeRollup.Valid(flashblock)));
        Hash256 genesis = proposer.Node.View.Latest.Hash;
        ChunkProposal first = await proposer.BuildAsync(1, 0);
        await streaming.Node.ChunkArrivedAsync(NodeRollup.Valid(first));
        ChunkHeader second = await BuildUnsignedAsync(proposer, 1, 1, first.Header.Block.ComputeHash(), isLast: true);
        await proposer.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0, Reader, 0, 100_000));
        ChunkHeader third = await BuildUnsignedAsync(proposer, 2, 0, second.Block.ComputeHash());
        await Task.WhenAll(arrivals);

        foreach (TestNode node in (TestNode[])[proposer, streaming])
        {
            Assert.Equal(1UL, node.Node.View.Latest.Number);
            Assert.Equal(
                [second.Block.ComputeHash(), first.Header.Block.ComputeHash(), genesis],
                node.Node.View.Pending!.Receipts[0].Logs[0].Topics);
        }

        await proposer.Node.AdoptAsync(_rollup.Propose(second));
        await proposer.Node.AdoptAsync(_rollup.Propose(third));
        Assert.Equal(ChunkVerdict.Valid, (await proposer.Node.WaitForVerdictAsync(third.Hash)).Verdict);
    });

    [Fact]
    public void The_second_execution_takes_the_deposits_from_L1_and_not_from_the_builder() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, _time);
            await BuryAsync(node, InboxWith(5));

            // The builder has its deposit, and L1 has another one by the time of the first flashblock.
            Task? shown = null;
            node.MaySign = _ => (shown ??= ShowAsync(node, 103, InboxWith(7))) is not null;
            ChunkHeader header = await BuildUnsignedAsync(node, 1, 0, node.Node.View.Latest.Hash);
            await node.Node.AdoptAsync(_rollup.Propose(header));

            Assert.Equal(TransactionType.Deposit, Assert.Single(node.Node.View.Latest.Transactions).Type);
            Assert.NotEqual(ChunkVerdict.Valid, (await node.Node.WaitForVerdictAsync(header.Hash)).Verdict);
        });

    [Fact]
    public void Nothing_seals_a_chunk_whose_place_in_the_inbox_is_unknown() => VirtualRun.Run(_time, async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        Inbox inbox = InboxWith(5);
        await BuryAsync(node, inbox);
        await BuildUnsignedAsync(node, 1, 0, node.Node.View.Latest.Hash, isLast: true);

        TestNode restarted = await node.RestartAsync();
        Assert.IsType<ParentChoice.ChunkOpen>(await restarted.Node.ChooseParentAsync(2));
        Assert.Null((await restarted.Voting.FindStandingAsync(maySeal: true)).Open);
        await ShowAsync(restarted, 103, inbox);
        Assert.NotNull((await restarted.Voting.FindStandingAsync(maySeal: true)).Open);
    });

    [Fact]
    public void A_header_that_is_missing_or_of_another_fork_is_an_error_and_never_zero()
    {
        BlockHeader seventh = new() { Number = 7, ParentHash = NodeRollup.Digest("sixth") };
        BlockHeader eighth = new() { Number = 8, ParentHash = seventh.ComputeHash() };
        BlockId parent = new(8, eighth.ComputeHash());
        using MemoryChainStorage storage = new();

        AncestorHashes hashes = new(parent, [eighth, seventh], storage);
        Assert.Equal(seventh.ParentHash, hashes.GetBlockHash(6));
        Assert.Throws<AncestorUnavailableException>(() => hashes.GetBlockHash(5));

        AncestorHashes forked = new(parent, [eighth, new BlockHeader { Number = 7 }], storage);
        Assert.Equal(eighth.ParentHash, forked.GetBlockHash(7));
        Assert.Throws<AncestorUnavailableException>(() => forked.GetBlockHash(6));
    }

    private static Inbox InboxWith(ulong wei) => Inbox.Empty.Add(new(1, Reader, Reader, wei, 100_000, default));

    private async Task ShowAsync(TestNode node, ulong number, Inbox inbox) => await node.Node.L1MovedAsync(
        NodeRollup.L1(number, (_time.GetUtcNow() - NodeRollup.Start).TotalSeconds) with { Inbox = inbox });

    private async Task BuryAsync(TestNode node, Inbox inbox)
    {
        for (ulong depth = 0; depth <= node.Node.Options.DepositDepth; depth++)
        {
            await ShowAsync(node, 100 + depth, inbox);
        }
    }

    private async Task<ChunkHeader> BuildUnsignedAsync(
        TestNode node, ulong slot, uint index, Hash256 parent, bool isLast = false)
    {
        BuildRequest request = node.Request(slot, index, parent, isLast: isLast);
        TimeSpan early = request.Deadline - _rollup.Genesis.Timing.Chunk - _time.GetUtcNow();
        await Task.Delay(early > TimeSpan.Zero ? early : TimeSpan.Zero, _time);
        return Assert.IsType<BuildOutcome.Sealed>(await node.Node.BuildAsync(request, node)).Header;
    }
}
