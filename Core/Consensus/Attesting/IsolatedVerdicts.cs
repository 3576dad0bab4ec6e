using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Attesting;

/// <summary>What each validator's own execution of a chunk gave, see <see cref="PipelineOptions.Isolated"/>.</summary>
/// <remarks>Runs in the silo's turns.</remarks>
internal sealed class IsolatedVerdicts(RollupSettings rollup, ILocal<IVotingReplica> replica, CancellationToken stopped)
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

    internal void ForgetBefore(ulong slot)
    {
        foreach ((ulong, Hash256, Address) old in _verdicts.Keys.Where(key => key.Slot < slot).ToArray())
        {
            _verdicts.Remove(old);
        }
    }

    private async Task<ChunkVerdict> ExecuteAsync(ChunkProposal chunk)
    {
        DateTimeOffset deadline = rollup.Timetable.Consensus.AttestationDeadline(chunk.Header.Slot);
        return (await replica.Node.ExecuteIsolatedAsync(chunk, deadline, stopped)).Verdict;
    }
}
