using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;

namespace Cloud.Batches;

/// <summary>Checks, fetches and stores the batches and lists that the members of a silo are asked to sign, once for all of them. Safe for several threads.</summary>
internal sealed class BatchIntake(
    BatchValidator validator,
    BatchChecker checker,
    RollupSettings rollup,
    ILocal<IVotingReplica> replica,
    ICommittees committees,
    IBatchMembers members,
    ISlasher slasher,
    SiloTurns turns,
    Requests requests,
    TimeProvider time)
{
    private readonly Lock _gate = new();

    // One for each member and round of a batch's lifetime, whatever producers send.
    private readonly Dictionary<Duty, Request> _requests = [];
    private readonly PriorityQueue<Duty, ulong> _ends = new();

    /// <param name="proposal">The producer's request.</param>
    /// <param name="sent">What came with it as its batch; null to fetch that.</param>
    /// <returns>Null when the batch is on this silo's disk.</returns>
    internal async Task<BatchRefusal?> StoreAsync(BatchProposal proposal, Batch? sent = null)
    {
        BatchHeader header = proposal.Header;
        if (validator.Validate(proposal, await committees.OfNearSlot(rollup, time, header.Round.Slot), time.GetUtcNow())
            is { } refusal)
        {
            return refusal;
        }

        Task<BatchRefusal?> stored;
        lock (_gate)
        {
            Request request = RequestAt(proposal);
            if (request.First.Header.Hash != header.Hash)
            {
                return Conflict(request, proposal);
            }

            if (request.Stored is null or { IsFaulted: true } or { IsCompletedSuccessfully: true, Result.MayRetry: true })
            {
                // Not in the turns of the grain that asks first: others wait for it also when that one goes.
                request.Stored = turns.InTurn(() => FetchAsync(header, sent));
            }

            stored = request.Stored;
        }

        return await stored;
    }

    private Request RequestAt(BatchProposal proposal)
    {
        while (_ends.TryPeek(out _, out ulong end) && end < (ulong)time.GetUtcNow().ToUnixTimeMilliseconds())
        {
            _requests.Remove(_ends.Dequeue());
        }

        Duty position = proposal.Header.Proposal.Duty;
        if (!_requests.TryGetValue(position, out Request? request))
        {
            _requests.Add(position, request = new Request(proposal));
            _ends.Enqueue(
                position,
                proposal.Header.Listing is null
                    ? validator.Rules.ExpiryOf(proposal.Header.Round, rollup.Timetable.Consensus)
                    : proposal.Header.Expiry);
        }

        return request;
    }

    private BatchRefusal Conflict(Request request, BatchProposal second)
    {
        BatchProposal first = request.First;
        if (!request.IsReported)
        {
            request.IsReported = true;
            Evidence evidence = new Evidence.Equivocation(first.Context, first.Header.Proposal.Duty, first.Header.Hash, first.Signature, second.Header.Hash, second.Signature);
            turns.InTurn(DutyKind.Evidence, null, () => slasher.Report(evidence));
        }

        return new BatchRefusal(BatchFault.Conflicting, $"{first.Header.Producer} has signed {first.Header.Hash} in this round");
    }

    private async Task<BatchRefusal?> FetchAsync(BatchHeader header, Batch? sent)
    {
        Hash256 hash = header.Hash;
        Batch? batch = replica.Node.Batches!.Find(in hash).Batch ?? sent
            ?? await requests.Ask(members.RequestBatch(header.Producer, hash, header.Expiry));
        if (batch is null)
        {
            return new BatchRefusal(BatchFault.NotAvailable, $"{header.Producer} did not serve it");
        }

        return await checker.CheckAsync(batch, header) ?? await replica.Node.StoreBatchAsync(batch);
    }

    private sealed class Request(BatchProposal first)
    {
        internal BatchProposal First => first;

        internal Task<BatchRefusal?>? Stored { get; set; }

        internal bool IsReported { get; set; }
    }
}
