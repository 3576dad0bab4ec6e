using Cloud.Execution.Building;
using Cloud.Execution.Pool;
using Cloud.L1.Blobs;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Options;
using Cloud.Replica.Production;

namespace Cloud.Replica.Tests.Node;

/// <summary>A slot fits into L1's blobs also if the compressor misses every repetition that was counted.</summary>
public sealed class PostableSlotTests
{
    private const int Senders = 120;
    private const uint Chunks = 3;

    private static readonly int Capacity = BlobFrame.Capacity(BlobFrame.MaxBlobs, 4);

    private static readonly ReplicaOptions Options = new() { Pool = new PoolOptions { MaxBytes = 1 << 26 } };

    private readonly NodeRollup _rollup;
    private readonly ManualTime _time;

    public PostableSlotTests()
    {
        const ulong gas = 4_000_000_000;
        _rollup = new NodeRollup(accounts: Senders)
        {
            Genesis = new NodeRollup(accounts: Senders).Genesis with
            {
                GasLimit = gas,
                SlotLimits = new SlotLimits(gas, 7_000_000, 1_000_000) { Blobs = 54 },
                MaxTransactionsPerChunk = MessageLimits.MaxTransactionsPerChunk,
            },
        };
        _time = new ManualTime(_rollup.Timetable.Consensus.FrameStart(1));
    }

    private Address Proposer => _rollup.Committee.ProposerAt(1);

    [Fact]
    public void A_proposer_spreads_what_the_blobs_hold_uncompressed_over_chunks() => VirtualRun.Run(_time, async () =>
    {
        TestNode proposer = await TestNode.OpenAsync(_rollup, _time, options: Options);
        foreach (Address sender in _rollup.Accounts)
        {
            await proposer.SubmitAsync(_rollup.Send(sender, 0, gas: 1_400_000, data: new byte[130_000]));
        }

        for (uint index = 0; index < Chunks; index++)
        {
            BuildRequest request = proposer.Request(1, index, proposer.Node.View.Latest.Hash);
            BuildOutcome built =
                await proposer.Node.BuildAsync(request with { ChunksLeft = (int)(Chunks - index) }, proposer);
            ChunkHeader header = Assert.IsType<BuildOutcome.Sealed>(built).Header;
            Assert.IsType<AdoptOutcome.Adopted>(await proposer.Node.AdoptAsync(_rollup.Propose(header)));
            Assert.InRange(header.Transactions.Length, Senders / 20, Senders * 2 / 5);
        }

        Assert.InRange(
            proposer.Node.View.Recent.SelectMany(static block => block.Transactions).Sum(static one => one.Raw.Length),
            Capacity * 9 / 10,
            Capacity);
    });

    [Fact]
    public void A_member_executes_more_than_that_only_once_a_quorum_has_certified_it() =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode member = await TestNode.OpenAsync(_rollup, _time);
            ChunkProposal first = Forge(member, 0, _rollup.Accounts[..60]);
            await member.Node.ChunkArrivedAsync(NodeRollup.Valid(first));
            await Task.Delay(_rollup.Genesis.Timing.Chunk, _time);
            ChunkProposal second = Forge(member, 1, _rollup.Accounts[60..]);
            await member.Node.ChunkArrivedAsync(NodeRollup.Valid(second));
            await Task.Delay(_rollup.Genesis.Timing.Chunk, _time);
            Assert.Equal(1UL, member.Node.View.Latest.Number);
            Assert.DoesNotContain(member.Events(), static seen => seen is ReplicaEvent.EvidenceFound);

            // Earlier releases made such slots final, and they must still be derived.
            TestNode late = await TestNode.OpenAsync(_rollup, _time, source: new FixedSource(first, second));
            CheckpointHeader header = CheckpointAssembly.HeaderOf(
                _rollup.Timetable.Consensus, Hash256.Zero, [CandidateOf(first), CandidateOf(second)], Hash256.Zero);
            await late.AgreeAsync(Proposal.Of(new ViewId(1, 1), new ViewId(1, 0), [header], isLast: true));
            await Task.Delay(_rollup.Genesis.Timing.Chunk, _time);
            Assert.Equal(2UL, late.Node.View.Latest.Number);
        });

    [Theory]
    [InlineData(30, true)]
    [InlineData(36, false)]
    public void A_member_shows_a_flashblock_only_while_its_slot_fits(int senders, bool isShown) =>
        VirtualRun.Run(_time, async () =>
        {
            TestNode member = await TestNode.OpenAsync(_rollup, _time);
            await member.Node.ChunkArrivedAsync(NodeRollup.Valid(Forge(member, 0, _rollup.Accounts[..60])));
            await Task.Delay(_rollup.Genesis.Timing.Chunk, _time);

            using ChunkExecution execution = Execute(member, 1, _rollup.Accounts[^senders..]);
            FlashblockPayload payload = new(
                1, Proposer, 1, 0, FlashblockPayload.PayloadIdOf(1, 1), execution.Context.Number, default, false, 0,
                execution.Context.ToBase(), new BuiltFlashblock(0, false, execution.Close()).ToDiff());
            await member.Node.FlashblockArrivedAsync(NodeRollup.Valid(
                new Flashblock(_rollup.Genesis.Context, payload, _rollup.Sign(Proposer, payload.Statement))));
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            Assert.Equal(isShown, member.Node.View.Pending is not null);
        });

    [Fact]
    public void The_fullest_chunk_fits_into_a_message_with_its_deposits()
    {
        const int hashAndPrefix = 37;
        const int longestDeposit = 8192 + 256;
        int deposits = DepositLimits.Default.Messages;
        int most = Enumerable.Range(0, 1 << 17).Last(static count => BlockRules.IsPostable(count, 0));

        Assert.InRange(most, BlockRules.MostPostableTransactions + deposits, MessageLimits.MaxTransactionsPerChunk);
        Assert.InRange(
            (_rollup.Genesis.ChunkLimits.Data * PackedLength.MostCompression) + (deposits * longestDeposit)
                + (most * hashAndPrefix),
            0,
            ChunkProposal.MaxLength - 1024);
    }

    private static CandidateChunk CandidateOf(ChunkProposal chunk) =>
        new(chunk.Header, chunk.Header.Block.ComputeHash());

    /// <summary>A valid chunk on a node's head, with 130 kB of zeros from each sender.</summary>
    private ChunkExecution Execute(TestNode node, uint index, IEnumerable<Address> senders)
    {
        ExecutedBlock parent = node.Node.View.Latest;
        ChunkExecution execution =
            new(parent.State, node.Node.Rules.ContextOf(parent.Header, parent.Hash, 1, index, Proposer, null));
        foreach (Address sender in senders)
        {
            _ = execution.Execute(_rollup.Send(sender, 0, gas: 1_400_000, data: new byte[130_000]), sender);
        }

        return execution;
    }

    private ChunkProposal Forge(TestNode node, uint index, IEnumerable<Address> senders)
    {
        using ChunkExecution execution = Execute(node, index, senders);
        IReadOnlyList<Transaction> all = execution.Transactions;
        ChunkHeader header = new(
            1, Proposer, index, index > 0, default, execution.Close().Header, [.. all.Select(static one => one.Hash)]);
        return _rollup.Propose(header, [.. all.Select(static one => one.Raw)]);
    }
}
