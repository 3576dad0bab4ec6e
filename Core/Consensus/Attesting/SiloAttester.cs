using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Replica.Verdicts;

namespace Cloud.Consensus.Attesting;

/// <summary>
/// From a proposal to the attestations of the validators that are here: one re-execution, one batch. Runs in the silo's
/// turns.
/// </summary>
internal sealed class SiloAttester(
    Residents residents,
    CertificateBook certificates,
    ChunkJudge judge,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IVotingReplica> replica,
    IChunkTallies chunkTallies,
    Requests requests,
    DutyScope scope,
    IsolatedVerdicts? isolated = null)
{
    // What was begun, by payload; only of slots that are near.
    private readonly Dictionary<Hash256, ulong> _begun = [];

    /// <summary>A chunk is announced.</summary>
    internal void Consider(ChunkAnnouncement notice)
    {
        if (!rollup.IsNear(notice.Slot, scope.Now)
            || notice.Index >= (uint)rollup.Timetable.Consensus.Timing.MaxChunksPerSlot)
        {
            return;
        }

        scope.Runner.Start(
            DutyKind.Import,
            notice.Slot,
            () => replica.Node.ChunkAnnouncedAsync(notice.Slot, notice.Index, notice.BlockHash));
        Begin(notice.Slot, notice.Index, notice.ChunkHash, notice.BlockHash);
    }

    /// <summary>A chunk is here.</summary>
    internal void Consider(ChunkProposal proposal) =>
        Begin(proposal.Header.Slot, proposal.Header.Index, proposal.Header.Hash, proposal.Header.Block.ComputeHash());

    private void Begin(ulong slot, uint index, Hash256 chunkHash, Hash256 blockHash)
    {
        if (MayBegin(slot, chunkHash))
        {
            scope.Runner.Start(DutyKind.Attest, slot, () => Attest(slot, index, chunkHash, blockHash));
        }
    }

    private bool MayBegin(ulong slot, Hash256 payload)
    {
        if (scope.Now > rollup.Timetable.Consensus.AttestationDeadline(slot) || !_begun.TryAdd(payload, slot))
        {
            return false;
        }

        if (_begun.Count > 4 * rollup.Timetable.Consensus.Timing.MaxChunksPerSlot)
        {
            ulong oldest = slot > 2 ? slot - 2 : 0;
            foreach (Hash256 old in _begun.Where(entry => entry.Value < oldest).Select(entry => entry.Key).ToArray())
            {
                _begun.Remove(old);
            }

            certificates.ForgetBefore(oldest);
            isolated?.ForgetBefore(oldest);
        }

        return true;
    }

    private async Task Attest(ulong slot, uint index, Hash256 chunkHash, Hash256 blockHash)
    {
        DateTimeOffset deadline = rollup.Timetable.Consensus.AttestationDeadline(slot);
        await scope.DelayAsync(options.ChunkStagger);
        ChunkProposal? proposal = null;
        bool isInOrder = rollup.Batches is null;
        SigningRound<ChunkAttestation> round = new(residents, slot, scope.Logger);
        await scope.Runner.RetryAsync(DutyKind.Attest, slot, new RetryPolicy(deadline), TryAsync, scope.Stopped);

        async Task<bool> TryAsync(int attempt)
        {
            if (proposal is null)
            {
                ChunkCheck check = await judge.WaitForVerdict(chunkHash, deadline);
                judge.Report(slot, index, check);
                if (check.Verdict == ChunkVerdict.Valid)
                {
                    proposal = replica.Node.View.Recent.FirstOrDefault(
                        block => block.Hash == blockHash)?.Proposal?.WithoutBodies();

                    // An attestation carries the proposer's signature, which an adopted chunk may lack.
                    if (proposal is { } found && found.Signature == default)
                    {
                        return true;
                    }
                }
                else if (!VerdictTable.IsRetryable(check.Verdict))
                {
                    return true;
                }
            }

            if (proposal is not null && !isInOrder)
            {
                OrderVerdict order = await judge.CheckOrder(slot, blockHash);
                if (order is not OrderVerdict.Follows)
                {
                    return order is OrderVerdict.Omits;
                }

                isInOrder = true;
            }

            if (proposal is not null)
            {
                await round.AskAsync(async validator =>
                {
                    ChunkVerdict verdict = isolated is null
                        ? ChunkVerdict.Valid
                        : await isolated.CheckAsync(validator, [proposal]);
                    return await requests.Ask(validator.Attest(proposal, blockHash, verdict));
                });
                // A silo without validators wants to know of the certificate too.
                bool isCertified = (!round.Given.IsEmpty || attempt > 1)
                    && (await requests.Ask(chunkTallies.Attest(slot, index, round.Given)))?.IsCertified == true;
                if (certificates.Has(chunkHash) && (isCertified || attempt > 1))
                {
                    return true;
                }

                if (isCertified && attempt > 1)
                {
                    // The slot's grain tells all silos, and may have died before it did.
                    scope.Runner.Start(DutyKind.Import, slot, () => FetchCertificate(slot, index));
                }
            }

            return false;
        }
    }

    private async Task FetchCertificate(ulong slot, uint index)
    {
        if (await chunkTallies.PullOutline(slot, index).Within(options.CallTimeout, scope)
            is { Certificate: { } certificate })
        {
            await certificates.Take(certificate);
        }
    }
}
