using Cloud.Consensus.Signing;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Grains.Tests.Support;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Grains.Tests.Signing;

public sealed class LedgerVotingTests : IDisposable
{
    private const ulong Slot = TestRollup.Slot;

    private readonly TestRollup _rollup = new();
    private readonly SigningHost _host;

    public LedgerVotingTests() => _host = new SigningHost(_rollup);

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Of_two_activations_the_second_decides_on_what_the_first_has_stored()
    {
        (SigningLedger first, SigningLedger second) = (await _host.OpenAsync(), await _host.OpenAsync());
        VotingState voted = new(StatementOf(AttestationKind.Vote), StatementOf(AttestationKind.Commit), 0, 0);
        await first.DecideAsync((_, _) => new VotingDecision(voted));

        VotingDecision? skipped = await second.DecideAsync(
            static (stored, _) => new VotingDecision(stored with { SkippedBefore = Slot + 1 }));
        Assert.Equal(voted with { SkippedBefore = Slot + 1 }, skipped!.Store);
        Assert.Equal(skipped.Store, (await _host.OpenAsync()).Voting);
    }

    [Theory]
    [InlineData(false, 0UL)]
    [InlineData(true, Slot + 1)]
    public async Task Only_a_ledger_that_the_lock_protocol_has_written_starts_as_restored(bool isOld, ulong unknown)
    {
        Assert.IsType<LedgerOutcome.Signed>(await VoteToLockAsync("checkpoint"));
        IPersistentState<LedgerState> stored = await _host.ReadAsync<LedgerState>(GrainStates.Ledger);
        stored.State = isOld ? stored.State with { Votes = null } : stored.State;
        await stored.WriteStateAsync();

        Assert.Equal(unknown, (await _host.OpenAsync()).Voting.UnknownBefore);
    }

    [Fact]
    public async Task A_lock_vote_needs_the_leave_of_the_rules_and_is_repeated_after_a_restart_for_no_other_checkpoint()
    {
        Assert.True(Assert.IsType<LedgerOutcome.Refused>(await VoteToLockAsync("fork", isAllowed: false)).MayRetry);
        LedgerOutcome signed = Assert.IsType<LedgerOutcome.Signed>(await VoteToLockAsync("checkpoint"));
        Assert.Equal(signed, await VoteToLockAsync("checkpoint"));
        Assert.False(Assert.IsType<LedgerOutcome.Refused>(await VoteToLockAsync("fork")).MayRetry);
    }

    [Theory]
    [InlineData(Slot - 1, true)]
    [InlineData(Slot + 1, false)]
    public async Task An_empty_ledger_on_an_older_chain_takes_no_term_before_its_first_decision(ulong from, bool takes)
    {
        SigningLedger ledger = await _host.OpenAsync(isChainNew: false);
        Assert.IsType<LedgerOutcome.Refused>(await ledger.TakeTermAsync(Slot));

        await ledger.DecideAsync((_, _) => new VotingDecision(new VotingState(null, null, SkippedBefore: 1, from)));
        Assert.Equal(takes, await ledger.TakeTermAsync(Slot) is null);
    }

    private Statement StatementOf(AttestationKind kind) =>
        Proposal.Empty(new ViewId(Slot, 0), null, default).StatementOf(kind, _rollup.Proposer);

    private async Task<LedgerOutcome> VoteToLockAsync(string checkpoint, bool isAllowed = true)
    {
        Statement vote = new(Duty.CheckpointAttestation(Slot, AttestationKind.Locked), TestRollup.Digest(checkpoint));
        SigningLedger ledger = await _host.OpenAsync();
        return await ledger.SignAsync(vote.Duty, _rollup.Settings.Domains.MessageOf(vote), _ => isAllowed);
    }
}
