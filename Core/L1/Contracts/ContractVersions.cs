using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;

namespace Cloud.L1.Contracts;

/// <summary>Finds the port of a contract's version. A process registers the older versions at its start.</summary>
/// <remarks>Any reader of L1 can meet any version, and an upgrade changes it while a process runs.</remarks>
public static class ContractVersions
{
    private static ImmutableArray<IRollupContract> _older = [];

    /// <summary>The version that this release deploys.</summary>
    public static IRollupContract Newest { get; } = new NewestContract(RollupCalls.Version);

    /// <summary>The known versions, newest first.</summary>
    internal static IEnumerable<IRollupContract> All => _older.Prepend(Newest);

    /// <summary>The port of a version. One from a later release is taken to have all that the newest has.</summary>
    /// <exception cref="InvalidOperationException">It is an older one, and none is registered.</exception>
    public static IRollupContract Of(ulong version) =>
        version >= Newest.Version ? new NewestContract(version) : Oldest(one => one.Version >= version);

    /// <summary>The oldest version that fits, for a file from before files named their version.</summary>
    internal static IRollupContract Oldest(Func<IRollupContract, bool> fits) => _older.IsEmpty
        ? throw new InvalidOperationException("The process has not registered the older contract versions.")
        : All.Last(fits);

    /// <summary>Says what a call of a rollup reverted with, whatever its version; null for unknown data.</summary>
    internal static ContractError? Explain(Bytes data) => All
        .Select(one => one.Artifact(nameof(ContractArtifact.Rollup)).Explain(data))
        .FirstOrDefault(static error => error is not null);

    /// <param name="older">Newest first.</param>
    internal static void Register(ImmutableArray<IRollupContract> older) => _older = older;
}
