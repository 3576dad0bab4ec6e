using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Attesting;

/// <summary>What each validator's own execution of a chunk gave, see <see cref="PipelineOptions.Isolated"/>.</summary>
/// <remarks>Runs in the silo's turns.</remarks>
internal sealed class IsolatedVerdicts(RollupSettings rollup, ILocal<IVotingReplica> replica, DutyScope scope)
{
    private readonly Dictionary<(ulong Slot, Hash256 Chunk, Address Validator), Task<ChunkVerdict>> _verdicts = [];

    /// <summary>Executes chunks for one validator, each on a fork of its own, unless it has done so.</summary>
    /// <returns>The first verdict that is not valid, if there is one.</returns>
    internal async Task<ChunkVerdict> CheckAsync(IValidator validator, ImmutableArray<ChunkProposal> chunks)
    {
        foreach (ChunkProposal chunk in chunks)
        {
            (ulong, Hash256, Address) key = (chunk.Header.Slot, chunk.Header.Hash, validator.Address);
            if (!_verdicts.TryGetValue(key, out Task<ChunkVerdict>? execution))
            {
                _verdicts.Add(key, execution = ExecuteAsync(chunk));
            }

            ChunkVerdict verdict = await execution;
            if (verdict != ChunkVerdict.Valid)
            {
                _verdicts.Remove(key);
                return verdict;
            }
        }

        return ChunkVerdict.Valid;
    }

    /// <summary>
    /// Of the proposals and checkpoints that the node has found valid, those that are for one validator.
    /// </summary>
    internal async Task<ImmutableArray<Hash256>> CheckAsync(
        IValidator validator, Situation now, ImmutableHashSet<Hash256> valid)
    {
        ImmutableHashSet<Hash256> own = valid;
        IEnumerable<(Hash256 Hash, CheckpointHeader Header)> contents = now.Offers.Concat(VotingRules.Drafts(now))
            .SelectMany(static proposal => proposal.Checkpoints, static (proposal, header) => (proposal.Hash, header))
            .Concat(now.Chain.Closed.Select(static closed => (closed.Header.Hash, closed.Header)));
        foreach ((Hash256 hash, CheckpointHeader header) in contents.Where(one => valid.Contains(one.Hash)))
        {
            own = replica.Node.View.FindChunks(header) is { } chunks
                && await CheckAsync(validator, chunks) == ChunkVerdict.Valid
                ? own
                : own.Remove(hash);
        }

        return [.. own];
    }

    internal void ForgetBefore(ulong slot)
    {
        foreach ((ulong, Hash256, Address) old in _verdicts.Keys.Where(key => key.Slot < slot).ToArray())
        {
            _verdicts.Remove(old);
        }
    }

    private async Task<ChunkVerdict> ExecuteAsync(ChunkProposal chunk)
    {
        // An adopted chunk can be of any age.
        ConsensusTimetable timetable = rollup.Timetable.Consensus;
        DateTimeOffset deadline =
            timetable.AttestationDeadline(Math.Max(chunk.Header.Slot, timetable.BuildingSlotAt(scope.Now) ?? 0));
        return (await replica.Node.ExecuteIsolatedAsync(chunk, deadline, scope.Stopped)).Verdict;
    }
}
