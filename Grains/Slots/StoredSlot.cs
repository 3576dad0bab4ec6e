using Cloud.Grains.State;
using Cloud.Grains.Tallies;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Voting;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Slots;

/// <summary>Stores what a slot's tally has certified, and knows what is durable. For the turns of its grain.</summary>
internal sealed partial class StoredSlot(
    IPersistentState<TallyState> state, SlotTally tally, SigningDomains domains, TimeProvider time, ILogger logger)
{
    private readonly StateWriter<TallyState> _writer = new(state);
    private readonly HashSet<uint> _views = [];
    private Task _writing = Task.CompletedTask;
    private (CheckpointHeader? Checkpoint, bool IsLocked, bool IsEnded) _rest;

    /// <summary>
    /// The sign-off's certificate that every later activation will have too; null until it is stored.
    /// </summary>
    internal CheckpointCertificate? SignOff { get; private set; }

    /// <summary>Null until it is stored: a member that has the lock stops voting, so it cannot form again.</summary>
    internal LockCertificate? Lock => _rest.IsLocked && _rest.Checkpoint == tally.Checkpoint ? tally.Lock : null;

    /// <summary>The certificates that a member may commit on (rule 5), and those of commits.</summary>
    internal IEnumerable<ViewCertificate> Views =>
        tally.Views.Where(known => known.IsCommit || _views.Contains(known.View.Index));

    // Commits before the slot's last get no write of their own: the next view's votes take them along.
    private (CheckpointHeader?, bool, bool) Rest => (
        tally.SignOff is null && tally.LockVotes is null ? null : tally.Checkpoint,
        tally.LockVotes is not null,
        tally.Views.Any(static known => known is { IsCommit: true, Proposal.IsLast: true }));

    /// <summary>Whether the tally has something that is worth a write.</summary>
    internal bool IsBehind =>
        SignOff != tally.SignOff || _rest != Rest || tally.Views.Any(known => !_views.Contains(known.View.Index));

    /// <summary>Adds what is stored to the tally.</summary>
    internal void Restore()
    {
        VotingMessage[] stored =
            [.. state.State.Certificates.Concat(state.State.Views ?? []).Select(Read).Where(IsOfCommittee)];
        _views.Clear();
        foreach (ViewCertificate certificate in stored.OfType<ViewCertificate>())
        {
            tally.Add(certificate);
            _views.Add(certificate.View.Index);
        }

        CheckpointCertificate[] certificates = [.. stored.OfType<CheckpointCertificate>()];
        Array.ForEach(certificates, certificate => tally.Restore(certificate, time.GetUtcNow()));
        SignOff = certificates.FirstOrDefault(static one => one.Attestation == AttestationKind.Executed);

        // An earlier release has stored each checkpoint that the proposer had signed.
        CheckpointHeader? header = state.State.Proposals
            .Select(static encoded =>
                (CheckpointProposal.Decode(encoded) as Decoded<CheckpointProposal>.Ok)?.Value.Header)
            .FirstOrDefault(one => certificates.Any(certificate => certificate.CheckpointHash == one?.Hash));
        tally.Checkpoint = header ?? tally.Checkpoint;
        _rest = (
            header,
            certificates.Any(static one => one.Attestation == AttestationKind.Locked),
            stored.Any(static one => one is ViewCertificate { IsCommit: true, Proposal.IsLast: true }));
    }

    /// <summary>Writes what is not stored yet. After a failure the next call tries again.</summary>
    internal async Task FlushAsync()
    {
        await _writing;
        if (_writing.IsCompleted && IsBehind)
        {
            _writing = WriteAsync();
        }

        await _writing;
    }

    private static VotingMessage Read(byte[] encoded) => VotingMessages.Decode(encoded)
        ?? throw new InvalidDataException("The stored state of a slot holds what is no certificate.");

    /// <summary>A reorganisation can draw a committee anew. Peers take the old certificates as forged.</summary>
    private bool IsOfCommittee(VotingMessage stored) => stored switch
    {
        ViewCertificate votes => votes.Check(domains, tally.Committee) is CertificateCheck.Valid,
        CheckpointCertificate votes => votes.Check(domains, tally.Committee) is CertificateCheck.Valid,
        _ => false,
    };

    private async Task WriteAsync()
    {
        (ViewCertificate[] views, CheckpointCertificate? signOff, (CheckpointHeader?, bool, bool) rest) =
            ([.. tally.Views], tally.SignOff, Rest);
        state.State.Views = [.. views.Select(static known => known.Encode())];
        state.State.Certificates =
            [.. new[] { signOff, tally.LockVotes }.OfType<CheckpointCertificate>().Select(static one => one.Encode())];
        state.State.Proposals =
            rest.Item1 is { } closed ? [new CheckpointProposal(domains.Context, closed, default).Encode()] : [];
        try
        {
            await _writer.WriteAsync();
            _views.UnionWith(views.Select(static known => known.View.Index));
            (SignOff, _rest) = (signOff, rest);
        }
        catch (Exception exception)
        {
            LogNotStored(logger, exception);
            await ReadAgainAsync();
        }
    }

    /// <summary>Nobody knows what a failed write has stored, or what another activation has.</summary>
    private async Task ReadAgainAsync()
    {
        try
        {
            await _writer.ReadAsync();
            Restore();
        }
        catch (Exception exception)
        {
            LogNotStored(logger, exception);
        }
    }

    [LoggerMessage(2, LogLevel.Warning, "The certificates of a slot could not be stored")]
    private static partial void LogNotStored(ILogger logger, Exception exception);
}
