using Cloud.Consensus.Ports;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Voting;

/// <summary>Finds members that have committed a view and skipped it, whichever of the two comes first.</summary>
/// <remarks>
/// It takes what was checked, and runs in the silo's turns. Certificates are enough: a quorum that skips a final view
/// shares more than f members with the certificate of its commits.
/// </remarks>
internal sealed class SkipWatch(ILocal<IVotingReplica> replica, ICommittees committees)
{
    // Of an honest member only the newest ranges can still meet a commit. A faulty one could sign any number.
    private const int SkipsPerMember = 8;

    private readonly Dictionary<Address, List<Skip>> _skips = [];

    // A member pays once for a slot, so only a later slot is worth another report.
    private readonly Dictionary<Address, ulong> _reported = [];

    internal async Task TakeAsync(Address member, Skip skip)
    {
        List<Skip> known = _skips.GetValueOrDefault(member) ?? [];
        if (!skip.Range.IsSlashable || known.Exists(one => one.Range.Covers(skip.Range.From, skip.Range.To)))
        {
            return;
        }

        _skips[member] =
        [
            .. known.Where(one => !skip.Range.Covers(one.Range.From, one.Range.To)).TakeLast(SkipsPerMember - 1), skip,
        ];
        foreach (ViewCertificate commits in replica.Node.View.Views.All.Reverse()
            .Where(one => one.IsCommit && skip.Range.Covers(one.View, one.View.Slot)))
        {
            if (await committees.OfSlot(commits.View.Slot) is { } committee)
            {
                await CompareAsync(member, commits, committee);
            }
        }
    }

    internal async Task TakeAsync(ViewCertificate certificate, Committee committee)
    {
        foreach (Address member in certificate.IsCommit ? _skips.Keys.ToArray() : [])
        {
            await CompareAsync(member, certificate, committee);
        }
    }

    /// <summary>Drops what is about the slots before one, of which the node takes no more certificates.</summary>
    internal void Forget(ulong before)
    {
        foreach ((Address member, List<Skip> skips) in _skips)
        {
            if (skips.RemoveAll(skip => skip.Range.To < before) > 0 && skips.Count == 0)
            {
                _skips.Remove(member);
                _reported.Remove(member);
            }
        }
    }

    private async Task CompareAsync(Address member, ViewCertificate commits, Committee committee)
    {
        ViewId view = commits.View;
        if ((_reported.TryGetValue(member, out ulong slot) && slot >= view.Slot)
            || _skips.GetValueOrDefault(member)?.Find(one => one.Range.Covers(view, view.Slot)) is not { } skip
            || commits.Signers.Find(committee.IndexOf(member)) is not { } commit)
        {
            return;
        }

        _reported[member] = view.Slot;
        await replica.Node.ReportAsync(new Evidence.SkippedCommit(
            commits.Context,
            view.Slot,
            view.Index,
            committee.ProposerAt(view.Slot),
            commits.Proposal.Hash,
            commit,
            new SignedSkip(skip.Range.From.Slot, skip.Range.From.Index, skip.Range.To, skip.Signature)));
    }
}
