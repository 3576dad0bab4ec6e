using Cloud.Execution.Building;
using Cloud.Execution.Pool;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Protocol.Voting;
using Cloud.Replica.Chains;
using Cloud.Replica.Node;
using Cloud.Settlement.Blobs;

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

    [Fact]
    public void A_proposer_builds_no_more_than_the_blobs_hold_uncompressed() => VirtualRun.Run(_time, async () =>
    {
        TestNode proposer = await TestNode.OpenAsync(_rollup, _time, options: Options);
        foreach (Address sender in _rollup.Accounts)
        {
            await proposer.SubmitAsync(_rollup.Send(sender, 0, gas: 1_400_000, data: new byte[130_000]));
        }

        for (uint index = 0; index < Chunks; index++)
        {
            await proposer.BuildAsync(1, index);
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

            // Earlier releases made such slots final, and they must still be derived.
            TestNode late = await TestNode.OpenAsync(_rollup, _time, source: new FixedSource(first, second));
            CheckpointHeader header = CheckpointAssembly.HeaderOf(
                _rollup.Timetable.Consensus, Hash256.Zero, [CandidateOf(first), CandidateOf(second)], Hash256.Zero);
            await late.AgreeAsync(Proposal.Of(new ViewId(1, 1), new ViewId(1, 0), [header], isLast: true));
            await Task.Delay(_rollup.Genesis.Timing.Chunk, _time);
            Assert.Equal(2UL, late.Node.View.Latest.Number);
        });

    [Fact]
    public void The_fullest_chunk_fits_into_a_message_with_its_deposits()
    {
        const int hashAndPrefix = 37;
        const int longestDeposit = 8192 + 256;
        ChunkLimits limits = new BlockRules(_rollup.Genesis, _rollup.Timetable.Consensus)
            .PostableWithin(_rollup.Genesis.ChunkLimits, []);
        int deposits = DepositLimits.Default.Messages;

        Assert.InRange(limits.Transactions + deposits, 0, MessageLimits.MaxTransactionsPerChunk);
        Assert.InRange(
            (limits.Data * PackedLength.MostCompression) + (deposits * longestDeposit)
                + ((limits.Transactions + deposits) * hashAndPrefix),
            0,
            ChunkProposal.MaxLength - 1024);
    }

    private static CandidateChunk CandidateOf(ChunkProposal chunk) =>
        new(chunk.Header, chunk.Header.Block.ComputeHash());

    /// <summary>A valid chunk on a node's head, with 130 kB of zeros from each sender.</summary>
    private ChunkProposal Forge(TestNode node, uint index, IEnumerable<Address> senders)
    {
        ExecutedBlock parent = node.Node.View.Latest;
        Address proposer = _rollup.Committee.ProposerAt(1);
        using ChunkExecution execution =
            new(parent.State, node.Node.Rules.ContextOf(parent.Header, parent.Hash, 1, index, proposer, null));
        foreach (Address sender in senders)
        {
            _ = execution.Execute(_rollup.Send(sender, 0, gas: 1_400_000, data: new byte[130_000]), sender);
        }

        IReadOnlyList<Transaction> all = execution.Transactions;
        ChunkHeader header = new(
            1, proposer, index, index > 0, default, execution.Close().Header, [.. all.Select(static one => one.Hash)]);
        return _rollup.Propose(header, [.. all.Select(static one => one.Raw)]);
    }
}
