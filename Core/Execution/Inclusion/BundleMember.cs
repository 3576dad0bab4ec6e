namespace Cloud.Execution.Inclusion;

/// <summary>A transaction of a bundle.</summary>
/// <param name="Hash">The transaction.</param>
/// <param name="MayRevert">Whether the bundle is included although this transaction reverts.</param>
public readonly record struct BundleMember(Hash256 Hash, bool MayRevert);
