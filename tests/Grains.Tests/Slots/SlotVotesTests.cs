using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.State;
using Cloud.Grains.Tallies;
using Cloud.Grains.Tests.Chunks;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Silo.Adapters;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cloud.Grains.Tests.Slots;

/// <summary>Each test has a slot of its own. All are years old, because no vote expires.</summary>
public sealed class SlotVotesTests(SlotVotesTests.OldChain chain) : IClassFixture<SlotVotesTests.OldChain>
{
    private static int _next;

    private readonly ulong _slot = (ulong)Interlocked.Increment(ref _next);
    private readonly PipelineCluster _cluster = chain.Cluster;
    private readonly TestRollup _rollup = chain.Cluster.Rollup;

    private ISlotGrain Grain => _cluster.Grains.Slot(_slot);

    private Proposal Empty => Proposal.Empty(new ViewId(_slot, 0), null, default);

    private Serializer Serializer => _cluster.Client.ServiceProvider.GetRequiredService<Serializer>();

    [Fact]
    public async Task A_silo_is_told_the_proposal_at_once_and_its_certificate_only_when_that_is_stored()
    {
        SlotGrainTests.Silo silo = new();
        await Grain.Enter("one", _cluster.Client.CreateObjectReference<ISiloFeed>(silo));
        Ballot offer = _rollup.Vote(_rollup.Committee.ProposerAt(_slot), Empty);
        Assert.Equal(offer.Encode(), Assert.Single(await Grain.Count([offer], null)).Encode());
        await ChunkGrainTests.Until(() => Task.FromResult(silo.Notes.Contains(nameof(Ballot))));

        TaskCompletionSource writing = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource written = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster.BeforeWrite = () =>
        {
            writing.TrySetResult();
            return written.Task;
        };
        Task<ImmutableArray<VotingMessage>> counting = Grain.Count(AllVote(Empty), null);
        await ChunkGrainTests.Until(() => Task.FromResult(writing.Task.IsCompleted));
        ViewCertificate[] early = await ShownAsync();
        string[] told = [.. silo.Notes];
        written.SetResult();

        Assert.Empty(early);
        Assert.DoesNotContain(nameof(ViewCertificate), told);
        Assert.False(Assert.Single(CertificatesIn(await counting)).IsCommit);
        await ChunkGrainTests.Until(() => Task.FromResult(silo.Notes.Contains(nameof(ViewCertificate))));
        GC.KeepAlive(silo);
    }

    [Fact]
    public async Task A_certificate_whose_write_has_failed_is_withheld_until_a_heartbeat_has_stored_it()
    {
        _cluster.BeforeWrite = static () => Task.FromException(new IOException("The store is away."));
        ImmutableArray<VotingMessage> answer = await Grain.Count(AllVote(Empty), null);
        _cluster.BeforeWrite = static () => Task.CompletedTask;

        Assert.Empty(CertificatesIn(answer));
        await ChunkGrainTests.Until(async () => (await ShownAsync()).Length == 1);
        Assert.Single(ReadStored().Views!);
    }

    [Fact]
    public async Task A_lock_is_withheld_until_it_is_stored_because_members_stop_voting_for_it()
    {
        CheckpointProposal closed =
            _rollup.ProposeCheckpoint([_rollup.Propose(0, slot: _slot, isLast: true)], holdsLast: true);
        ImmutableArray<VotingMessage> votes =
        [
            .. _rollup.Committee.Members.Select(
                member => _rollup.Attest(member, closed.Header, AttestationKind.Locked)),
        ];
        _cluster.BeforeWrite = static () => Task.FromException(new IOException("The store is away."));
        ImmutableArray<VotingMessage> answer = await Grain.Count(votes, closed);
        SlotView? early = await Grain.View();
        _cluster.BeforeWrite = static () => Task.CompletedTask;

        Assert.Empty(answer);
        Assert.Null(early!.Lock);
        await ChunkGrainTests.Until(async () => (await Grain.View())!.Lock is not null);
        Assert.Single(ReadStored().Certificates);
    }

    [Fact]
    public async Task More_votes_than_one_call_takes_are_all_counted()
    {
        ImmutableArray<VotingMessage> votes = AllVote(Empty);
        GrainSlotTallies tallies = new(_cluster.Grains, _rollup.Settings, silo: null!);
        Assert.Contains(
            await tallies.Count(_slot, [.. Enumerable.Repeat(votes[0], FeedLimits.MaxAttestations), .. votes], null),
            static known => known is ViewCertificate);
    }

    [Fact]
    public async Task The_commits_that_end_a_slot_are_stored_and_a_new_activation_shows_them()
    {
        await Grain.Count(AllVote(Empty), null);
        ViewCertificate commit = Assert.Single(CertificatesIn(await Grain.Count(AllVote(Empty, isCommit: true), null)));
        Assert.True(commit.IsCommit);
        Assert.IsType<CertificateCheck.Valid>(commit.Check(_rollup.Settings.Domains, _rollup.Committee));

        await _cluster.Cluster.DeactivateAsync(Grain);
        Assert.Equal(commit.Encode(), Assert.Single(await ShownAsync()).Encode());
    }

    [Fact]
    public async Task The_state_of_an_earlier_release_gives_its_certified_checkpoint_and_its_lock()
    {
        ChunkProposal chunk = _rollup.Propose(0, slot: _slot, isLast: true);
        CheckpointProposal signed = _rollup.ProposeCheckpoint([chunk], holdsLast: true);
        TallyState old = new()
        {
            Proposals = [_rollup.ProposeCheckpoint([chunk], "rival").Encode(), signed.Encode()],
            Certificates = [Certify(AttestationKind.Executed).Encode(), Certify(AttestationKind.Locked).Encode()],
        };
        _cluster.Records[(GrainStates.Tally, Grain.GetGrainId())] = new(Serializer.SerializeToArray(old), "old");

        SlotView view = (await Grain.View())!;
        Assert.Equal((signed.Header, signed.Header), (view.Proposal!.Header, view.Lock!.Checkpoint));
        Assert.Equal(Certify(AttestationKind.Executed), view.Certificate);
        Assert.Single(CertificatesIn(await Grain.Count(AllVote(Empty), null)));
        Assert.Equal(old.Certificates, ReadStored().Certificates);

        CheckpointCertificate Certify(AttestationKind kind) => new(
            _rollup.Settings.Context,
            _slot,
            kind,
            signed.Header.Hash,
            SignerSet.Of(_rollup.Committee.Members.Take(_rollup.Committee.Quorum).Select(
                (member, i) => KeyValuePair.Create(i, _rollup.Attest(member, signed.Header, kind).Signature))));
    }

    [Fact]
    public async Task Forgeries_and_views_of_another_place_count_for_nothing_and_keep_no_vote_out()
    {
        Ballot ballot = _rollup.Vote(_rollup.Committee.Members[0], Empty);
        SignerSet one = SignerSet.Of([KeyValuePair.Create(0, ballot.Signature)]);
        ImmutableArray<VotingMessage>[] batches =
        [
            default,
            [.. Enumerable.Range(0, FeedLimits.MaxAttestations + 1).Select(i => AllVote(Empty)[i % 4])],
            [ballot, AllVote(Empty)[1], _rollup.Vote(_rollup.Outsider, Empty)],
            [ballot with { Signature = TestRollup.Unrecoverable }],
            [new ViewCertificate(ballot.Context, true, Empty, one)],
            [new Skip(ballot.Context, new SkipRange(Empty.View, _slot, SkipKind.Bonded), ballot.Signature)],
            AllVote(Proposal.Empty(new ViewId(_slot, uint.MaxValue), null, default)),
            AllVote(Proposal.Empty(new ViewId(0, 0), null, default)),
        ];
        foreach (ImmutableArray<VotingMessage> batch in batches)
        {
            await Grain.Count(batch, null);
            Assert.Empty(await ShownAsync());
        }

        Assert.Single(CertificatesIn(await Grain.Count([AllVote(Empty)[2]], null)));
    }

    [Theory]
    [InlineData(1_000_000UL)]
    [InlineData((ulong)long.MaxValue - 1)]
    public async Task A_view_far_ahead_has_no_tally(ulong slot)
    {
        ISlotGrain ahead = _cluster.Grains.Slot(slot);
        Assert.Empty(await ahead.Count(AllVote(Proposal.Empty(new ViewId(slot, 0), null, default)), null));
        Assert.DoesNotContain((GrainStates.Tally, ahead.GetGrainId()), _cluster.Records.Keys);
    }

    private static ViewCertificate[] CertificatesIn(IEnumerable<VotingMessage> messages) =>
        [.. messages.OfType<ViewCertificate>()];

    private ImmutableArray<VotingMessage> AllVote(Proposal proposal, bool isCommit = false) =>
        [.. _rollup.Committee.Members.Select(member => _rollup.Vote(member, proposal, isCommit))];

    private async Task<ViewCertificate[]> ShownAsync() => CertificatesIn((await Grain.View())!.Votes);

    private TallyState ReadStored() =>
        Serializer.Deserialize<TallyState>(_cluster.Records[(GrainStates.Tally, Grain.GetGrainId())].Data)!;

    public sealed class OldChain : IAsyncLifetime
    {
        internal PipelineCluster Cluster { get; } = new(new TestRollup(age: TimeSpan.FromDays(1_000)));

        public ValueTask InitializeAsync() => Cluster.InitializeAsync();

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
