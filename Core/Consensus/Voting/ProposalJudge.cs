using System.Collections.Immutable;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;
using Cloud.Replica.Verdicts;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Voting;

/// <summary>Judges the content of what the local validators may sign. Runs in the silo's turns.</summary>
internal sealed partial class ProposalJudge(
    Residents residents, RollupSettings rollup, ILocal<IVotingReplica> replica, DutyScope scope)
{
    private Dictionary<Hash256, DateTimeOffset> _refusedUntil = [];

    /// <summary>The proposals and closed checkpoints whose content is valid here. A verdict for them stays.</summary>
    internal async Task<ImmutableHashSet<Hash256>> JudgeAsync(Situation now, ImmutableHashSet<Hash256> before)
    {
        Proposal[] proposals = FindProposals(now);
        CheckpointHeader[] closed = [.. now.Chain.Closed.Select(static one => one.Header)];
        ImmutableHashSet<Hash256> valid = before.Intersect(
            proposals.Select(static one => one.Hash).Concat(closed.Select(static one => one.Hash)));
        ImmutableArray<Proposal> open = [.. proposals.Where(one => !valid.Contains(one.Hash))];
        ImmutableArray<CheckpointHeader> unsigned = [.. closed.Where(one => !valid.Contains(one.Hash))];
        if (open.IsEmpty && unsigned.IsEmpty)
        {
            return valid;
        }

        valid = valid.Union(await replica.Node.FindValidAsync(open, unsigned, now.OverdueBefore));
        foreach (Proposal proposal in open.Where(one => rollup.Batches is not null && valid.Contains(one.Hash)))
        {
            foreach (CheckpointHeader header in proposal.Checkpoints)
            {
                valid = await replica.Node.CheckOrderAsync(header.Slot, header.BlockHash) is OrderVerdict.Follows
                    ? valid
                    : valid.Remove(proposal.Hash);
            }
        }

        return valid;
    }

    /// <summary>Logs once why a proposal has had no vote here for the time of a chunk.</summary>
    internal async Task ExplainAsync(Situation now, ImmutableHashSet<Hash256> valid)
    {
        Proposal[] refused =
            [.. FindProposals(now).Where(one => !valid.Contains(one.Hash)).DistinctBy(one => one.Hash)];
        _refusedUntil = refused.ToDictionary(
            static one => one.Hash,
            one => _refusedUntil.GetValueOrDefault(one.Hash, scope.Now + rollup.Timetable.Consensus.Timing.Chunk));
        foreach (Proposal proposal in refused.Where(one => _refusedUntil[one.Hash] <= scope.Now))
        {
            _refusedUntil[proposal.Hash] = DateTimeOffset.MaxValue;
            string fault = await replica.Node.FindFaultAsync(proposal, now.OverdueBefore)
                ?? "its chunks are not known to follow the order of the certified batches";
            LogNoVote(scope.Logger, proposal.View.Index, proposal.View.Slot, fault);
        }
    }

    /// <summary>The proposals of others, and those that a proposer here would make.</summary>
    private Proposal[] FindProposals(Situation now) =>
    [
        .. now.Offers,
        .. VotingRules.Drafts(now).Where(draft => now.CommitteeOf(draft.View.Slot) is { } committee
            && residents.Validators.ContainsKey(committee.ProposerAt(draft.View.Slot))),
    ];

    [LoggerMessage(6, LogLevel.Information, "The proposal of view {Index} in slot {Slot} gets no vote here: {Fault}")]
    private static partial void LogNoVote(ILogger logger, uint index, ulong slot, string fault);
}
