using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>The proposals of which a node has a certificate. Immutable.</summary>
internal sealed class CertifiedViews
{
    private readonly ImmutableSortedDictionary<ViewId, ViewCertificate> _views;

    private CertifiedViews(ImmutableSortedDictionary<ViewId, ViewCertificate> views)
    {
        _views = views;
        Newest = views.Values.LastOrDefault();
        NewestCommit = views.Values.LastOrDefault(static known => known.IsCommit);
    }

    internal static CertifiedViews None { get; } = new(ImmutableSortedDictionary<ViewId, ViewCertificate>.Empty);

    /// <summary>For each view its commits, or else its votes; the oldest first.</summary>
    internal IEnumerable<ViewCertificate> All => _views.Values;

    internal ViewCertificate? Newest { get; }

    internal ViewCertificate? NewestCommit { get; }

    private Dictionary<Hash256, CheckpointHeader> Headers => field ??= All
        .SelectMany(static known => known.Proposal.Checkpoints)
        .DistinctBy(static header => header.Hash)
        .ToDictionary(static header => header.Hash);

    internal ViewCertificate? Find(ViewId view) => _views.GetValueOrDefault(view);

    /// <summary>A checkpoint that one of the proposals names; null for another one.</summary>
    internal CheckpointHeader? FindHeader(Hash256 checkpoint) => Headers.GetValueOrDefault(checkpoint);

    /// <summary>Whether a certificate says more than is known.</summary>
    internal bool Lacks(ViewCertificate certificate) => Find(certificate.View)?.Implies(certificate) != true;

    internal CertifiedViews With(ViewCertificate certificate) =>
        Lacks(certificate) ? new(_views.SetItem(certificate.View, certificate)) : this;

    internal CertifiedViews Without(Func<ViewCertificate, bool> isNeedless) => All.Any(isNeedless)
        ? new(_views.RemoveRange(All.Where(isNeedless).Select(static known => known.View)))
        : this;
}
