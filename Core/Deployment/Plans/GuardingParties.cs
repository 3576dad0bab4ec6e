using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Plans;

/// <summary>Those who check each other. A party that checks itself checks nothing.</summary>
/// <param name="Owner">Zero for nobody, or where it is not known yet.</param>
/// <param name="Proving">The provers; null where they are not known.</param>
/// <param name="Reserve">The provers that take over from them; null for none.</param>
/// <param name="Council">Zero for none.</param>
internal sealed record GuardingParties(Address Owner, ProverSet? Proving, ProverSet? Reserve, Address Council)
{
    /// <summary>The fault of <see cref="IsStandbyWeaker"/>.</summary>
    internal const string WeakerStandby =
        "The standby has no second provers, so it would take over and prove a disputed state.";

    private ImmutableArray<Address> Provers => Proving?.Provers ?? [];

    private ImmutableArray<Address> Standby => Reserve?.Provers ?? [];

    internal bool IsStandbyWeaker => Proving?.SecondCount > 0 && !Standby.IsEmpty && Reserve!.SecondCount == 0;

    /// <summary>Whether a council is one key, where the money is real.</summary>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal static async Task<bool> IsKeyAsync(
        IL1Client client, ulong l1ChainId, Address? council, CancellationToken token) =>
        await IsContractAsync(client, l1ChainId, council, token).ConfigureAwait(false) == false;

    /// <summary>Whether an account of a public L1 is a contract; null for no account, or another L1.</summary>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal static async Task<bool?> IsContractAsync(
        IL1Client client, ulong l1ChainId, Address? account, CancellationToken token) =>
        account is not { IsZero: false } named || RollupPlan.IsDevelopmentChain(l1ChainId) ? null

        // No contract begins with 0xef. It marks a key that delegates (EIP-7702), and can act alone.
        : (await client.GetCodeAsync(named, BlockTag.Latest, token).ConfigureAwait(false)).Span
            is not ([] or [0xef, ..]);

    /// <summary>One sentence for each party that would guard against itself.</summary>
    internal IEnumerable<string> Faults()
    {
        foreach (Address shared in Standby.Where(key => !key.IsZero && Provers.Contains(key)))
        {
            yield return $"The standby shares the key {shared} with the provers, so it would judge its own proof.";
        }

        if (IsStandbyWeaker)
        {
            yield return WeakerStandby;
        }

        if (Council.IsZero)
        {
            yield break;
        }

        if (Council == Owner)
        {
            yield return $"The council {Council} is the owner, who could stall the chain and skip the delay.";
        }

        if (Provers.Contains(Council) || Standby.Contains(Council))
        {
            yield return $"The council {Council} is a prover, who could veto a proof and then take all funds alone.";
        }
    }
}
