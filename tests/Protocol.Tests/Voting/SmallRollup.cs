using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Tests.Voting;

/// <summary>Four members, and what a replica tells the voting rules of a chain whose chunks it has executed.</summary>
/// <remarks>A chain is a text with a slot and a letter for each chunk: "0a0a1b" has two chunks in slot 0.</remarks>
internal sealed class SmallRollup
{
    internal const int Size = 4;

    private static readonly SignerSet NoSigners = SignerSet.Of([]);

    private readonly Dictionary<Hash256, (CheckpointHeader Header, string Text)> _checkpoints = [];
    private readonly Dictionary<string, CheckpointHeader> _headers = [];
    private readonly Dictionary<ulong, CandidateChunk> _chunks = [];
    private readonly HashSet<Hash256> _valid = [];

    internal SmallRollup()
    {
        ImmutableArray<Address> members =
            [.. Enumerable.Range(1, Size).Select(static i => new Address([.. new byte[Address.Length - 1], (byte)i]))];
        Committee = ((CommitteeResult.Formed)Committee.Of(0, members, Hash256.Zero)).Committee;
        Start = new Situation(Timetable.Hosted(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000)).Consensus, 32)
        {
            Committees = ImmutableDictionary<ulong, Committee>.Empty.Add(0, Committee),
        };
    }

    internal Committee Committee { get; }

    /// <summary>What a node knows at genesis.</summary>
    internal Situation Start { get; }

    internal static ulong SlotAt(string text, int position) => (ulong)(text[position] - '0');

    internal static ViewCertificate Certify(Proposal proposal, bool isCommit = false) =>
        new(default, isCommit, proposal, NoSigners);

    /// <summary>The skips of the last members, who sign everything.</summary>
    internal SkipBook SkipsOf(int faulty) => Committee.Members.TakeLast(faulty)
        .Aggregate(
            SkipBook.Empty, static (book, member) => book.With(member, new SkipRange(default, 9, SkipKind.Bonded)));

    /// <summary>The running slot's proposer, or another member. The rules know no other difference.</summary>
    internal VotingRules RulesOf(VotingState state, Situation now, bool isProposer = false)
    {
        int proposer = Committee.IndexOf(Committee.ProposerAt(now.Building));
        return new VotingRules(Committee.Members[isProposer ? proposer : (proposer + 1) % Size], state, now);
    }

    internal VotingDecision Decide(VotingState state, Situation now, bool isProposer = false) =>
        RulesOf(state, now, isProposer).Decide(_valid, 0);

    /// <summary>Makes a proposal valid, and its checkpoints known.</summary>
    internal Proposal Execute(Proposal proposal)
    {
        _valid.Add(proposal.Hash);
        foreach (CheckpointHeader header in proposal.Checkpoints.Where(header => _valid.Add(header.Hash)))
        {
            _checkpoints.TryAdd(header.Hash, (header, $"{TextOf(header.Parent)}{header.Slot}h"));
        }

        return proposal;
    }

    /// <summary>The proposal that makes one chain of another; the empty one if both are equal.</summary>
    internal Proposal Propose(ViewId view, ViewId? previous, string from, string to, bool isLast)
    {
        ImmutableArray<CheckpointHeader> headers =
        [
            .. Enumerable.Range(from.Length + 1, to.Length - from.Length)
                .Where(end => end % 2 == 0 && (end == to.Length || to[end] != to[end - 2]))
                .Select(end => HeaderOf(to[..end])),
        ];
        return Execute(headers.IsEmpty
            ? Proposal.Empty(view, previous, LandmarkOf(from).Hash)
            : Proposal.Of(view, previous, headers, isLast));
    }

    /// <summary>The only chunk of an honest proposer's slot.</summary>
    internal CandidateChunk ChunkOf(ulong slot)
    {
        if (!_chunks.TryGetValue(slot, out CandidateChunk chunk))
        {
            BlockHeader block = new() { Number = slot };
            ChunkHeader header = new(slot, Committee.ProposerAt(slot), 0, isLast: true, Hash256.Zero, block, []);
            _chunks[slot] = chunk = new CandidateChunk(header, header.Hash);
        }

        return chunk;
    }

    internal string TextOf(Hash256 checkpoint) => checkpoint == Hash256.Zero ? "" : _checkpoints[checkpoint].Text;

    internal ChainStanding.Landmark LandmarkOf(string text) =>
        text.Length == 0 ? default : ChainStanding.Landmark.Of(HeaderOf(text));

    internal ChainStanding.Landmark LandmarkOf(Hash256 checkpoint) =>
        checkpoint == Hash256.Zero ? default : ChainStanding.Landmark.Of(_checkpoints[checkpoint].Header);

    /// <summary>Rule 7: the checkpoints up to the newest commit certificate, without one whose slot goes on.</summary>
    internal ImmutableArray<ChainStanding.ClosedCheckpoint> FindClosed(CertifiedViews views)
    {
        List<ChainStanding.ClosedCheckpoint> closed = [];
        if (views.NewestCommit?.Proposal is { } final)
        {
            Hash256 next = final.IsLast ? final.Head : final.Checkpoints[^1].Parent;
            for (; next != Hash256.Zero; next = closed[0].Header.Parent)
            {
                closed.Insert(0, new ChainStanding.ClosedCheckpoint(_checkpoints[next].Header, default));
            }
        }

        return [.. closed];
    }

    internal string Describe(Proposal proposal) =>
        $"({proposal.View.Slot},{proposal.View.Index}) \"{TextOf(proposal.Head)}\"{(proposal.IsLast ? " last" : "")}";

    private CheckpointHeader HeaderOf(string text)
    {
        if (!_headers.TryGetValue(text, out CheckpointHeader? header))
        {
            int start = text.IndexOf(text[^2], StringComparison.Ordinal);
            _headers[text] = header = new CheckpointHeader(
                SlotAt(text, start), LandmarkOf(text[..start]).Hash, 0, (uint)(text.Length - start) / 2,
                Keccak256.Hash(System.Text.Encoding.ASCII.GetBytes(text)),
                default, default, default, default, 0, default, 0);
            _checkpoints[header.Hash] = (header, text);
        }

        return header;
    }
}
