using System.Security.Cryptography;
using Cloud.Protocol.Inputs;
using Cloud.Settlement.Keys;
using Cloud.Silo.Rollups;
using static System.FormattableString;

namespace Cloud.Deployment.Plans;

/// <summary>What a new rollup on a public L1 must have before anything is paid. It has no override.</summary>
internal static class PublicGate
{
    /// <summary>From here on, two rollups hardly ever draw the same chain id.</summary>
    private const int LeastDrawnChainId = 1_000_000_000;

    /// <summary>Ethereum, Sepolia, Hoodi, and the L2 of development.</summary>
    private static readonly ulong[] KnownChainIds = [1, 11_155_111, 560_048, new RollupPlan().ChainId];

    /// <summary>A chain id for a plan that names none. It fits 31 bits, as some tools need.</summary>
    internal static ulong DrawChainId() => (ulong)RandomNumberGenerator.GetInt32(LeastDrawnChainId, int.MaxValue);

    /// <summary>Lists all that is open, so that one more attempt can meet it. On a development L1 nothing is.</summary>
    /// <param name="plan">The rollup.</param>
    /// <param name="l1ChainId">The chain id of its L1.</param>
    /// <param name="password">What will encrypt its keys; null or empty for nothing.</param>
    internal static IEnumerable<OpenPoint> Check(RollupPlan plan, ulong l1ChainId, string? password)
    {
        if (RollupPlan.IsDevelopmentChain(l1ChainId))
        {
            yield break;
        }

        if (!plan.UnbackedEther.IsZero)
        {
            yield return new(
                $"Block 0 has {EtherAmount.Text(plan.UnbackedEther)} that no deposit backs, so its holders could "
                    + "withdraw what others deposit.",
                "Leave out --fund and the balances in alloc, and fund accounts with cloud deposit.");
        }

        if (plan.ChainId == l1ChainId || KnownChainIds.Contains(plan.ChainId)
            || RollupPlan.IsDevelopmentChain(plan.ChainId))
        {
            yield return new(
                Invariant($"Another chain has the chain id {plan.ChainId}, so its transactions could be replayed."),
                "Leave out --chain-id to draw one, or give one that no other chain has.");
        }

        if (string.IsNullOrEmpty(password))
        {
            yield return new(
                "There is no password, so the rollup's keys would be stored unencrypted.",
                $"Give the program that deploys {KeystoreFile.PasswordVariable} or --password-file.");
        }
    }
}
