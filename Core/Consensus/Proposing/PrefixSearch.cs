using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;

namespace Cloud.Consensus.Proposing;

/// <summary>Asks the tallies of a slot's chunks for the longest prefix that has a certificate.</summary>
internal sealed class PrefixSearch(
    ulong slot,
    RollupSettings rollup,
    PipelineOptions options,
    ICommittees committees,
    IChunkTallies chunkTallies,
    DutyScope scope)
{
    /// <summary>Searches until the attestation deadline.</summary>
    /// <param name="prefixes">The candidates, the longest first.</param>
    /// <param name="isWanted">Whether the slot still lacks a certificate.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>Null if none was found.</returns>
    internal async Task<ProposerInput.PrefixCertified?> FindAsync(
        ImmutableArray<CheckpointHeader> prefixes, Func<bool> isWanted, CancellationToken cancellationToken)
    {
        ProposerInput.PrefixCertified? found = null;

        // A tally that does not answer is asked again: a shorter prefix would break the promises of its chunk.
        RetryPolicy policy = new(rollup.Timetable.Consensus.AttestationDeadline(slot)) { RetriesExceptions = true };
        await scope.Runner.RetryAsync(DutyKind.Publish, slot, policy, TryAsync, cancellationToken);
        return found;

        async Task<bool> TryAsync(int attempt) =>
            !isWanted() || (found = await PullAsync(prefixes, cancellationToken)) is not null;
    }

    private async Task<ProposerInput.PrefixCertified?> PullAsync(
        ImmutableArray<CheckpointHeader> prefixes, CancellationToken cancellationToken)
    {
        foreach (CheckpointHeader prefix in prefixes)
        {
            ChunkSnapshot? tally = await chunkTallies.Pull(slot, prefix.Chunks - 1)
                .Within(options.CallTimeout, scope.Time, cancellationToken);

            // The proposer signs one publication, and pays for bad attestations in it.
            if (tally?.Prefix is { } certificate && certificate.Statement == PrefixKinds.StatementOf(prefix)
                && await committees.OfSlot(slot) is Committee committee
                && certificate.Check(rollup.Domains, committee) is CertificateCheck.Valid)
            {
                return new ProposerInput.PrefixCertified(prefix, certificate);
            }
        }

        return null;
    }
}
