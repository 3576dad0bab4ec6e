using Cloud.Deployment.Fees;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Tests.Node;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Tests.Fees;

/// <summary>Proposers and voters of a rollup that weighs its second provers' time.</summary>
public sealed class ProverPaceTests
{
    private const ulong BlockGas = 30_000_000;

    // A little more than three blocks' slow gas.
    private const ulong CallGas = 4_000_000;

    private static readonly Address Slow = Address.Parse("0x00000000000000000000000000000000000000cc");

    private readonly NodeRollup _rollup = RollupWith(isWeighed: true);
    private readonly ManualTime _time;

    public ProverPaceTests() => _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));

    private Address Proposer => _rollup.Committee.ProposerAt(1);

    [Fact]
    public void A_call_of_several_blocks_holds_the_next_one_back_and_raises_the_fee_in_each() => Run(async () =>
    {
        TestNode proposer = await TestNode.OpenAsync(_rollup, _time);
        TestNode voter = await TestNode.OpenAsync(_rollup, _time);
        proposer.Node.Fees.Terms = static () => new FeeTerms(200, 1_000, 1_000);
        await proposer.SubmitAsync(Call(0));
        await proposer.SubmitAsync(Call(1));
        List<ChunkHeader> built = [];
        for (uint index = 0; index < 6; index++)
        {
            await proposer.SubmitAsync(_rollup.Send(_rollup.Accounts[1], index, tip: 0));
            ChunkProposal chunk = await proposer.BuildAsync(1, index);
            Assert.Equal(ChunkVerdict.Valid, await VerdictAsync(voter, proposer.Node.View.Complete(chunk)));
            Assert.Equal(proposer.Node.View.Latest.Used.SlowGasLoad, voter.Node.View.Latest.Used.SlowGasLoad);
            built.Add(chunk.Header);
        }

        Assert.Equal([2, 1, 1, 2, 1, 1], built.Select(static one => one.Transactions.Length));
        UInt256[] fees = [.. built.Select(static one => one.Block.BaseFeePerGas)];
        Assert.Equal(fees[1..^1].Select(static fee => fee + (fee / 16UL)), fees[2..]);
    });

    [Theory]
    [InlineData(true, ChunkVerdict.Unprovable)]
    [InlineData(false, ChunkVerdict.Valid)]
    public void A_voter_refuses_the_chunk_that_exceeds_the_slots_room_unless_a_quorum_has_agreed(
        bool isWeighed, ChunkVerdict expected) => Run(async () =>
    {
        NodeRollup rollup = RollupWith(isWeighed);
        TestNode voter = await TestNode.OpenAsync(rollup, _time);
        ChunkProposal first = Forge(voter, 0);
        Assert.Equal(ChunkVerdict.Valid, await VerdictAsync(voter, first));
        ChunkProposal second = Forge(voter, 1);
        Assert.Equal(expected, await VerdictAsync(voter, second));
        Assert.DoesNotContain(voter.Events(), static seen => seen is ReplicaEvent.EvidenceFound);

        TestNode late = await TestNode.OpenAsync(rollup, _time, source: new FixedSource(first, second));
        CheckpointHeader header = CheckpointAssembly.HeaderOf(
            rollup.Timetable.Consensus, Hash256.Zero, [CandidateOf(first), CandidateOf(second)], Hash256.Zero);
        await late.AgreeAsync(Proposal.Of(new ViewId(1, 1), new ViewId(1, 0), [header], isLast: true));
        await Task.Delay(rollup.Genesis.Timing.Chunk, _time);
        Assert.Equal(2UL, late.Node.View.Latest.Number);

        static CandidateChunk CandidateOf(ChunkProposal chunk) => new(chunk.Header, chunk.Header.Block.ComputeHash());
    });

    [Theory]
    [InlineData(5, true)]
    [InlineData(7, false)]
    public void A_voter_shows_a_flashblock_only_within_the_slots_room(int calls, bool isShown) => Run(async () =>
    {
        TestNode voter = await TestNode.OpenAsync(_rollup, _time);
        Assert.Equal(ChunkVerdict.Valid, await VerdictAsync(voter, Forge(voter, 0)));

        using ChunkExecution execution = Execute(voter, 1, calls);
        FlashblockPayload payload = new(
            1, Proposer, 1, 0, FlashblockPayload.PayloadIdOf(1, 1), execution.Context.Number, default, false, 0,
            execution.Context.ToBase(), new BuiltFlashblock(0, false, execution.Close()).ToDiff());
        await voter.Node.FlashblockArrivedAsync(NodeRollup.Valid(
            new Flashblock(_rollup.Genesis.Context, payload, _rollup.Sign(Proposer, payload.Statement))));
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.Equal(isShown, voter.Node.View.Pending is not null);
    });

    [Fact]
    public void A_node_asks_for_empty_blocks_until_the_debt_lets_a_call_in() => Run(async () =>
    {
        TestNode node = await TestNode.OpenAsync(_rollup, _time);
        await node.SubmitAsync(Call(0));
        await node.BuildAsync(1, 0);
        Hash256 held = await node.SubmitAsync(Call(1));
        uint index = 1;
        for (; node.Node.AwaitsLowerBaseFee; index++)
        {
            Assert.Empty((await node.BuildAsync(1, index)).Header.Transactions);
        }

        Assert.Equal([held], (await node.BuildAsync(1, index)).Header.Transactions);
    });

    [Theory]
    [InlineData(2, 0)]
    [InlineData(1, 1)]
    public void The_target_at_a_gas_fork_follows_the_limit_of_the_parent(ulong slot, uint index) => Run(async () =>
    {
        // Either time gives slot 2 a limit of which the parent would use less than half.
        using TemporaryFolder folder = new();
        ulong time = _rollup.Timetable.Consensus.ChunkTimestamp(slot, index);
        string file = Path.Combine(folder.Path, "forks");
        new ForkFile(1, [new(L2Fork.IdOf("gas-600")!.Value, time)]) { FixedUntil = time + 1_000 }.Write(file);
        GovernanceWatch forks = new(null!, _rollup.Genesis.Rollup, _rollup.Genesis.Chain, file);
        forks.Recall();
        TestNode proposer = await TestNode.OpenAsync(_rollup, _time, governance: forks);
        TestNode voter = await TestNode.OpenAsync(_rollup, _time, governance: forks);
        foreach (TestNode node in (TestNode[])[proposer, voter])
        {
            // So low that the voter accepts only a rise which the parent's use explains.
            node.Node.Fees.Terms = static () => new FeeTerms(200, 1_000, 1_000);
            node.Node.Fees.Add(new L1Prices(0, 1));
        }

        await proposer.SubmitAsync(Call(0));
        ChunkProposal[] chunks =
            [await proposer.BuildAsync(1, 0), await proposer.BuildAsync(1, 1), await proposer.BuildAsync(2, 0)];

        BlockHeader first = chunks[^1].Header.Block;
        Assert.Equal(80 * BlockGas, first.GasLimit);
        Assert.True(FeeTarget.Decode(first.ExtraData) is { } target && target > first.BaseFeePerGas);
        foreach (ChunkProposal chunk in chunks)
        {
            Assert.Equal(ChunkVerdict.Valid, await VerdictAsync(voter, proposer.Node.View.Complete(chunk)));
        }
    });

    /// <summary>A slot has room for twelve calls of the contract.</summary>
    private static NodeRollup RollupWith(bool isWeighed)
    {
        // BLAKE2F with 3.7 million rounds, which refuses the last byte of its input at once.
        byte[] code = Convert.FromHexString("6038600153600260d4535f5f60d55f60095afa");
        GenesisConfig genesis = new NodeRollup().Genesis;
        return new()
        {
            Genesis = genesis with
            {
                GasLimit = BlockGas,
                SlotLimits = genesis.SlotLimits with { Gas = 6 * BlockGas },
                Fees = FeeRules.ForNewRollup(16_000_000),
                WeighsProverGas = isWeighed,
                Accounts = genesis.Accounts.Add(new(Slow, 0, 1, code)),
            },
        };
    }

    private static async Task<ChunkVerdict> VerdictAsync(TestNode node, ChunkProposal chunk)
    {
        Task<ChunkCheck> check = node.Node.WaitForVerdictAsync(chunk.Header.Hash);
        await node.Node.ChunkArrivedAsync(NodeRollup.Valid(chunk));
        return (await check).Verdict;
    }

    private Transaction Call(ulong nonce) => _rollup.Send(_rollup.Accounts[0], nonce, Slow, gas: CallGas);

    private ChunkExecution Execute(TestNode node, uint index, int calls)
    {
        ExecutedBlock parent = node.Node.View.Latest;
        ChunkExecution execution =
            new(parent.State, node.Node.Rules.ContextOf(parent.Header, parent.Hash, 1, index, Proposer, null));
        for (uint call = 0; call < calls; call++)
        {
            _ = execution.Execute(Call((7 * index) + call), _rollup.Accounts[0]);
        }

        return execution;
    }

    /// <summary>A valid chunk of seven calls on a node's head.</summary>
    private ChunkProposal Forge(TestNode node, uint index)
    {
        using ChunkExecution execution = Execute(node, index, calls: 7);
        IReadOnlyList<Transaction> all = execution.Transactions;
        ChunkHeader header = new(
            1, Proposer, index, index > 0, default, execution.Close().Header, [.. all.Select(static one => one.Hash)]);
        return _rollup.Propose(header, [.. all.Select(static one => one.Raw)]);
    }

    private void Run(Func<Task> test) => VirtualRun.Run(_time, test);
}
