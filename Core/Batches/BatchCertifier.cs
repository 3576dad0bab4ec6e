using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Microsoft.Extensions.Logging;

namespace Cloud.Batches;

/// <summary>Gets a member's batch or list stored, signed, certified and announced. In the turns of its grain.</summary>
internal sealed partial class BatchCertifier(
    SiloBatches batches,
    ISigningLedger ledger,
    RollupSettings rollup,
    ILocal<IBuildingReplica> replica,
    IBatchMembers members,
    SiloTurns turns,
    Requests requests,
    DutyScope scope)
{
    /// <param name="batch">The batch or list.</param>
    /// <param name="committee">The committee of its slot.</param>
    /// <param name="isUnwanted">Whether members that have not answered need not be asked again.</param>
    internal async Task<Certification> CertifyAsync(Batch batch, Committee committee, Func<bool> isUnwanted)
    {
        BatchHeader header = batch.Header;
        if (await replica.Node.StoreBatchAsync(batch) is { } refusal)
        {
            LogRefused(scope.Logger, header.Producer, header.Producer, refusal.Fault, refusal.Detail);
            return Certification.Refused;
        }

        Statement request = header.Proposal;
        LedgerOutcome outcome = await ledger.SignAsync(request.Duty, rollup.Domains.MessageOf(request));
        if (outcome is not LedgerOutcome.Signed signed)
        {
            return outcome is LedgerOutcome.Refused ? Certification.Forbidden : Certification.NotSigned;
        }

        BatchProposal proposal = new(batch.Context, header, signed.Signature);
        if (await CollectAsync(proposal, batch, committee, isUnwanted) is not { } certificate)
        {
            return Certification.Refused;
        }

        await turns.InTurn(() => batches.Certified.AnnounceAsync(certificate, batch));
        return Certification.Certified;
    }

    /// <summary>Asks all members, each again while that can help.</summary>
    private Task<BatchCertificate?> CollectAsync(
        BatchProposal proposal, Batch batch, Committee committee, Func<bool> isUnwanted)
    {
        BatchTally tally = new(proposal.Header, committee, rollup.Domains, batches.Validator.Bls);
        TaskCompletionSource<BatchCertificate?> done = new();
        int open = committee.Size;
        ulong slot = proposal.Header.Round.Slot;

        // The whole millisecond of the expiry is still in time.
        DateTimeOffset expired = DateTimeOffset.FromUnixTimeMilliseconds((long)proposal.Header.Expiry + 1);
        RetryPolicy policy = new(expired.AddTicks(-1));
        foreach (Address member in committee.Members)
        {
            scope.Runner.Start(DutyKind.Batch, slot, () => AskAsync(member));
        }

        return done.Task;

        async Task AskAsync(Address member)
        {
            await scope.Runner.RetryAsync(
                DutyKind.Batch, slot, policy, attempt => TryAsync(member, isRetry: attempt > 1), scope.Stopped);
            if (--open + tally.Signers < committee.Quorum || tally.Certificate is not null)
            {
                done.TrySetResult(tally.Certificate);
            }
        }

        async Task<bool> TryAsync(Address member, bool isRetry)
        {
            // A sender can spend its funds after the bundling. The next batch must not wait until this one expires.
            if (done.Task.IsCompleted || isUnwanted() || (isRetry && replica.Node.CheckFunds(batch) is not null))
            {
                return true;
            }

            BatchAnswer? reply = await requests.Ask(members.RequestSignature(member, proposal, batch));
            if (reply is { Refusal: null })
            {
                tally.Add(member, reply.Signature, reply.Share);
                return true;
            }

            if (reply?.Refusal is { MayRetry: false } refusal)
            {
                LogRefused(scope.Logger, member, proposal.Header.Producer, refusal.Fault, refusal.Detail);
                return true;
            }

            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Information, "{Member} rejects a batch or list of {Producer}: {Fault}, {Detail}")]
    private static partial void LogRefused(
        ILogger logger, Address member, Address producer, BatchFault fault, string detail);
}
