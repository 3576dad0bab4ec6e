using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Deployment.Governance;

/// <summary>Reads a rollup's governance by calls, never by logs, so that the cost does not grow with its age.</summary>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract.</param>
public sealed class GovernanceReader(IL1Client client, Address rollup)
{
    private static readonly TimeSpan NamingLimit = TimeSpan.FromSeconds(10);

    /// <summary>Reads the state as of L1's newest block.</summary>
    /// <returns>The state; null for a rollup without governance, which never changes.</returns>
    public async Task<GovernanceState?> ReadAsync(CancellationToken cancellationToken = default)
    {
        L1Block head = await client.GetHeadAsync(cancellationToken).ConfigureAwait(false);
        PinnedViews views = new(client, rollup, BlockTag.Of(head.Number), cancellationToken);
        IRollupContract contract = ContractVersions.Of(await views.ReadAsync(RollupAbi.Version).ConfigureAwait(false));
        if (!contract.IsGoverned)
        {
            return null;
        }

        (Address governor, ulong delay, Address guardian, ulong maxPause, ulong pausedUntil) =
            await views.ReadAsync(RollupAbi.Governance).ConfigureAwait(false);
        TreasuryState? treasury = await ReadTreasuryAsync(views, governor).ConfigureAwait(false);
        GovernanceState state = new()
        {
            Calls = new GovernanceCalls(rollup, governor) { Treasury = treasury?.Address },
            Treasury = treasury,
            Delay = delay,
            Guardian = guardian,
            MaxPause = maxPause,
            PausedUntil = pausedUntil,
        };
        if (contract.HasRemedies)
        {
            StandbyRole standby = await StandbyRole.ReadAsync(views, contract).ConfigureAwait(false);
            (Address council, bool mayAct) = await views.ReadAsync(RollupAbi.Council).ConfigureAwait(false);
            state = state with
            {
                Standby = standby.Verifier,
                IsTakenOver = standby.IsTakenOver,
                IsSwapped = standby.IsSwapped,
                Council = council,
                CouncilMayAct = mayAct && !council.IsZero,
            };
        }

        Address owner = await views.ReadAsync(governor, GovernorAbi.Owner).ConfigureAwait(false);
        ScheduledChange[] scheduled =
        [
            .. (await views.ReadAsync(governor, GovernorAbi.Scheduled).ConfigureAwait(false)).Changes
            .Select(entry => ChangeOf(entry, state.Calls)).OrderBy(static entry => entry.ReadyAt),
        ];
        return state with
        {
            Block = head.Number,
            Time = head.Timestamp,
            Contract = contract,
            ProofWindow = (uint)await views.ReadAsync(RollupAbi.ProofWindow).ConfigureAwait(false),
            Owner = owner,
            ExitTime = await views.ReadAsync(RollupAbi.ExitTime).ConfigureAwait(false),
            ChallengePeriod =
                (ulong)await views.ReadAsync(RollupAbi.Term((ulong)RollupTerm.ChallengePeriod)).ConfigureAwait(false),
            Forks =
            [
                .. (await views.ReadAsync(RollupAbi.Forks).ConfigureAwait(false))
                .Select(static fork => new L2Fork(fork.Name, fork.Time)).OrderBy(static fork => fork.Time),
            ],
            Scheduled = await NameProversAsync(scheduled, head.Number, cancellationToken).ConfigureAwait(false),
        };
    }

    /// <summary>Reads terms, provers and vetoes.</summary>
    /// <param name="block">Number of a recent L1 block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<GovernanceDetails> ReadDetailsAsync(
        ulong block, CancellationToken cancellationToken = default)
    {
        PinnedViews views = new(client, rollup, BlockTag.Of(block), cancellationToken);
        Dictionary<RollupTerm, UInt256> terms = [];
        IRollupContract contract = ContractVersions.Of(await views.ReadAsync(RollupAbi.Version).ConfigureAwait(false));
        foreach (RollupTerm term in Enum.GetValues<RollupTerm>()
            .Where(term => contract.HasRemedies || term != RollupTerm.StandbyDelay))
        {
            terms[term] = await views.ReadAsync(RollupAbi.Term((ulong)term)).ConfigureAwait(false);
        }

        Address verifier = await views.ReadAsync(RollupAbi.Verifier).ConfigureAwait(false);
        Address standby = (await StandbyRole.ReadAsync(views, contract).ConfigureAwait(false)).Verifier;
        return new GovernanceDetails(
            terms.ToImmutableSortedDictionary(),
            verifier,
            await ProverSet.ReadAsync(views, verifier).ConfigureAwait(false),
            Zip(await views.ReadAsync(RollupAbi.Vetoes).ConfigureAwait(false)),
            await views.ReadAsync(RollupAbi.UsersCanLeave).ConfigureAwait(false))
        {
            StandbyProvers = standby.IsZero ? null : await ProverSet.ReadAsync(views, standby).ConfigureAwait(false),
        };
    }

    private static ImmutableArray<(Address, ulong, ulong)> Zip(
        (ImmutableArray<Address> Verifiers, ImmutableArray<ulong> Numbers, ImmutableArray<ulong> Times) vetoes) =>
        [.. vetoes.Verifiers.Zip(vetoes.Numbers, vetoes.Times)];

    private static async Task<TreasuryState?> ReadTreasuryAsync(PinnedViews views, Address governor) =>
        await views.TryReadAsync(governor, GovernorAbi.Treasury).ConfigureAwait(false) is { IsZero: false } treasury
            ? await TreasuryState.ReadAsync(views, treasury).ConfigureAwait(false)
            : null;

    private static ScheduledChange ChangeOf(Solidity.Change entry, GovernanceCalls calls)
    {
        L1Call call = new(entry.Target, entry.Data);
        return new(GovernanceCalls.IdOf(call, entry.Salt), call, entry.Salt, entry.ReadyAt, calls.Decode(call));
    }

    /// <summary>
    /// The owner chooses a scheduled verifier's code. Neither its failure nor its slowness may end the reading, or
    /// the owner could stop all nodes and provers without the delay.
    /// </summary>
    private async Task<ImmutableArray<ScheduledChange>> NameProversAsync(
        ScheduledChange[] scheduled, ulong block, CancellationToken cancellationToken)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(NamingLimit);
        try
        {
            for (int i = 0; i < scheduled.Length; i++)
            {
                for (int part = 0; part < scheduled[i].Changes.Length; part++)
                {
                    GovernedChange named = scheduled[i].Changes[part] switch
                    {
                        GovernedChange.SetVerifier change =>
                            change with { Provers = await ProversOfAsync(change.Verifier).ConfigureAwait(false) },
                        GovernedChange.SetStandby { Verifier.IsZero: false } change =>
                            change with { Provers = await ProversOfAsync(change.Verifier).ConfigureAwait(false) },
                        var other => other,
                    };
                    scheduled[i] = scheduled[i] with { Changes = scheduled[i].Changes.SetItem(part, named) };
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The remaining verifiers are described as ones that this release cannot vouch for.
        }

        return [.. scheduled];

        Task<ProverSet?> ProversOfAsync(Address verifier) =>
            ProverSet.ReadAsync(new PinnedViews(client, rollup, BlockTag.Of(block), limit.Token), verifier)
                .OrDefaultAsync();
    }
}
