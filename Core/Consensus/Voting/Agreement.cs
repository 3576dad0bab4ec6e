using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Members;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Voting;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Voting;

/// <summary>Keeps a process's validators voting: it gathers what the node knows, and has each decide anew.</summary>
/// <remarks>
/// It holds no rule, and runs in the silo's turns. A step follows each message, each change of the chain, and each
/// heartbeat, so nothing is lost if one of these is.
/// </remarks>
internal sealed partial class Agreement(
    SituationReader situations,
    ProposalJudge judge,
    VoterCalls voters,
    LockVoter locks,
    Adoptions adoptions,
    CertificateBook certificates,
    Residents residents,
    AgreementPulse pulse,
    PipelineOptions options,
    DutyScope scope)
{
    private ImmutableHashSet<Hash256> _valid = [];

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        for (long beatAt = 0; ;)
        {
            Task woken = pulse.Next();
            bool isBeat = beatAt == 0 || scope.Time.GetElapsedTime(beatAt) >= options.Heartbeat;
            beatAt = isBeat ? scope.Time.GetTimestamp() : beatAt;
            await StepAsync(isBeat);

            // The skip of a slot that has begun is due at its deadline, and the next proposer waits for it.
            TimeSpan beat = options.Heartbeat - scope.Time.GetElapsedTime(beatAt);
            Situation now = pulse.Now!;
            TimeSpan due = now.Begun.Any() ? now.DeadlineOf(now.OverdueBefore) - scope.Now : beat;
            await pulse.WaitAsync(woken, due < beat ? due + TimeSpan.FromTicks(1) : beat, cancellationToken);
        }
    }

    private async Task StepAsync(bool isBeat)
    {
        Situation now = await situations.ReadAsync(isBeat);
        ImmutableHashSet<Hash256> valid = residents.Validators.IsEmpty ? [] : await judge.JudgeAsync(now, _valid);
        bool isNew = pulse.Now?.IsSameAs(now) != true || !valid.SetEquals(_valid);
        if (pulse.Now?.Building != now.Building)
        {
            LogSlot(scope.Logger, now.Building, now);
        }

        (pulse.Now, _valid) = (now, valid);
        voters.Ask(now, valid, isNew, isBeat);
        locks.Step(now, isBeat);
        adoptions.Step(now, valid, isBeat);
        if (isBeat && !residents.Validators.IsEmpty)
        {
            await judge.ExplainAsync(now, valid);
        }

        await certificates.TellAsync(residents.Proposers);
    }

    [LoggerMessage(8, LogLevel.Debug, "Slot {Slot} begins: {Situation}")]
    private static partial void LogSlot(ILogger logger, ulong slot, Situation situation);
}
