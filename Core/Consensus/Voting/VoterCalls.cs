using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Consensus.Voting;

/// <summary>Asks the local validators what they sign, and sends that until it is no longer needed (rule 8).</summary>
/// <remarks>It runs in the silo's turns. No validator waits for another, whose signer may be away.</remarks>
internal sealed class VoterCalls(
    Residents residents,
    VotingInbox inbox,
    CertificateBook certificates,
    IGossip gossip,
    ISlotTallies slotTallies,
    Requests requests,
    DutyScope scope,
    IsolatedVerdicts? isolated = null)
{
    private readonly Dictionary<Address, Calls> _voters = [];
    private readonly List<VotingMessage> _outbox = [];
    private readonly RepeatedStep _sending = new(scope.Runner, DutyKind.Attest);
    private (Situation Now, ImmutableHashSet<Hash256> Valid)? _newest;

    /// <summary>The slots of the local validators' newest commits.</summary>
    internal IEnumerable<ulong> CommittedSlots =>
        _voters.Values.Select(static voter => voter.Answer?.CommittedSlot).OfType<ulong>();

    /// <param name="now">What the node knows.</param>
    /// <param name="valid">What the node's execution has found valid.</param>
    /// <param name="isNew">Whether either has changed since the last call.</param>
    /// <param name="isBeat">Whether it is time to repeat what has failed, and what lacks its certificate.</param>
    internal void Ask(Situation now, ImmutableHashSet<Hash256> valid, bool isNew, bool isBeat)
    {
        _newest = (now, valid);
        foreach (Address gone in _voters.Keys.Where(key => !residents.Validators.ContainsKey(key)).ToArray())
        {
            _voters.Remove(gone);
        }

        foreach ((Address key, IValidator validator) in residents.Validators)
        {
            Calls voter = _voters.TryGetValue(key, out Calls? known) ? known : _voters[key] = new Calls(scope.Runner);
            voter.Asking.IsDue |= isNew || known is null || (isBeat && voter.Answer?.IsComplete != true);
            voter.Asking.Start(now.Building, () => AskAsync(validator, voter));
            Send(isBeat && voter.Answer is { } answer ? answer.Messages.Where(LacksCertificate) : []);
        }

        // Fewer stand-ins than a quorum can end a chain (rule 11), and their signers may have told only this node.
        Send(isBeat ? inbox.StandIns : []);
    }

    // The rules themselves leave out a vote, a commit or a skip that is no longer needed.
    private bool LacksCertificate(VotingMessage message) => message is not CheckpointAttestation signOff
        || (!certificates.Has(signOff.CheckpointHash)
            && _newest!.Value.Now.Chain.Closed.Any(closed => closed.Header.Slot == signOff.Slot && !closed.IsLocked));

    private async Task AskAsync(IValidator validator, Calls voter)
    {
        (Situation now, ImmutableHashSet<Hash256> valid) = _newest!.Value;
        ImmutableArray<Hash256> own = isolated is null
            ? [.. valid]
            : await isolated.CheckAsync(validator, now, valid);
        ImmutableArray<VotingMessage> before = voter.Answer?.Messages ?? [];
        voter.Answer = await requests.Ask(validator.Vote(own));
        Send(voter.Answer?.Messages.Where(message => !before.Any(sent => IsSame(sent, message))) ?? []);
        voter.Answer = own.Length < valid.Count && voter.Answer is { } partial
            ? partial with { IsComplete = false }
            : voter.Answer;

        static bool IsSame(VotingMessage one, VotingMessage other) =>
            one is Ballot ballot ? other is Ballot same && same.Signature == ballot.Signature : one.Equals(other);
    }

    private void Send(IEnumerable<VotingMessage> messages)
    {
        _outbox.AddRange(messages.Where(message => !_outbox.Contains(message)).ToArray());
        _sending.IsDue = _outbox.Count > 0;
        _sending.Start(null, SendAsync);
    }

    /// <summary>What the validators sign while one call to a tally runs goes in the next.</summary>
    private async Task SendAsync()
    {
        VotingMessage[] all = [.. _outbox];
        _outbox.Clear();
        if (all.OfType<Skip>().ToImmutableArray() is { IsEmpty: false } skips)
        {
            gossip.Announce(skips);
            await inbox.TakeAsync(skips);
        }

        await Task.WhenAll(
            all.Where(static one => one is not Skip).GroupBy(static one => one.CommitteeSlot).Select(CountAsync));
    }

    private async Task CountAsync(IGrouping<ulong, VotingMessage> ofSlot)
    {
        CheckpointHeader? closed = _newest!.Value.Now.Chain.Closed
            .FirstOrDefault(one => one.Header.Slot == ofSlot.Key)?.Header;
        if (await requests.Ask(slotTallies.Count(ofSlot.Key, [.. ofSlot], closed)) is { } counted)
        {
            scope.Runner.Start(DutyKind.Import, ofSlot.Key, () => inbox.TakeAsync(counted));
        }
    }

    private sealed class Calls(DutyRunner runner)
    {
        public VoteAnswer? Answer { get; set; }

        public RepeatedStep Asking { get; } = new(runner, DutyKind.Attest);
    }
}
