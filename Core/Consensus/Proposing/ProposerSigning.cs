using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Proposing;

/// <summary>Signs a proposer's messages under its key's term. Runs in the turns of the validator's grain.</summary>
internal sealed class ProposerSigning(
    ulong slot, Address self, ISigningLedger ledger, IHandover handover, RollupSettings rollup, DutyScope scope)
{
    internal bool NeedsIntent => ledger.NeedsIntent;

    /// <summary>Whether the ledger has refused a message because another activation has the term.</summary>
    internal bool IsTakenOver { get; private set; }

    private DateTimeOffset Deadline => rollup.Timetable.Consensus.ReceiveDeadline(slot);

    /// <summary>Brings into the replica what an earlier activation has signed in the slot.</summary>
    internal Task TakeOverAsync(CancellationToken ended) => handover.TakeOverAsync(slot, self, ledger, ended);

    internal Task TakeTermAsync() => ledger.TakeTermAsync(slot);

    internal Task<LedgerOutcome> SignAsync(Statement statement, CancellationToken ended) => Reported(
        ledger.SignBefore(
            scope.Runner, Deadline, statement.Duty, rollup.Domains.MessageOf(statement), cancellationToken: ended),
        ended);

    internal Task<LedgerOutcome> SignAsync(FlashblockPayload flashblock, CancellationToken ended) =>
        Reported(ledger.SignBefore(scope.Runner, Deadline, flashblock, ended), ended);

    private async Task<LedgerOutcome> Reported(Task<LedgerOutcome> signing, CancellationToken ended)
    {
        LedgerOutcome outcome = await signing;
        IsTakenOver |= outcome is LedgerOutcome.Refused { IsTakenOver: true };
        if (outcome is LedgerOutcome.Failed failed
            && !ended.IsCancellationRequested && !scope.Stopped.IsCancellationRequested)
        {
            scope.Runner.Failures.Report(DutyKind.Sign, slot, failed.Message);
        }

        return outcome;
    }
}
