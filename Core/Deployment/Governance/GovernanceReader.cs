using System.Collections.Immutable;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;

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
        IRollupContract contract = ContractVersions.Of(await views.NumberAsync("VERSION").ConfigureAwait(false));
        if (!contract.IsGoverned)
        {
            return null;
        }

        GovernanceState state = Roles(await views.CallAsync(RollupCalls.Query("governance")).ConfigureAwait(false));
        TreasuryState? treasury = await ReadTreasuryAsync(views, state.Calls).ConfigureAwait(false);
        state = state with { Calls = state.Calls with { Treasury = treasury?.Address }, Treasury = treasury };
        if (contract.HasRemedies)
        {
            state = WithRemedies(
                state,
                await StandbyRole.ReadAsync(views, contract).ConfigureAwait(false),
                await views.CallAsync(RollupCalls.Query("council")).ConfigureAwait(false));
        }

        Bytes owner = await views.CallAsync(state.Calls.ToGovernor("owner", new AbiTuple())).ConfigureAwait(false);
        Bytes list = await views.CallAsync(state.Calls.ToGovernor("scheduled", new AbiTuple())).ConfigureAwait(false);
        return state with
        {
            Block = head.Number,
            Time = head.Timestamp,
            Contract = contract,
            ProofWindow = (uint)await views.NumberAsync("proofWindow").ConfigureAwait(false),
            Owner = new AbiReader(owner.Span).Address(),
            ExitTime = await views.NumberAsync("exitTime").ConfigureAwait(false),
            ChallengePeriod = await views.NumberAsync("term", (ulong)RollupTerm.ChallengePeriod).ConfigureAwait(false),
            Forks = Forks(views, await views.CallAsync(RollupCalls.Query("forks")).ConfigureAwait(false)),
            Scheduled = await NameProversAsync(Scheduled(views, list, state.Calls), head.Number, cancellationToken)
                .ConfigureAwait(false),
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
        IRollupContract contract = ContractVersions.Of(await views.NumberAsync("VERSION").ConfigureAwait(false));
        foreach (RollupTerm term in Enum.GetValues<RollupTerm>()
            .Where(term => contract.HasRemedies || term != RollupTerm.StandbyDelay))
        {
            Bytes value = await views.CallAsync(RollupCalls.Query("term", (ulong)term)).ConfigureAwait(false);
            terms[term] = new AbiReader(value.Span).UInt256();
        }

        Bytes word = await views.CallAsync(RollupCalls.Query("verifier")).ConfigureAwait(false);
        Address verifier = new AbiReader(word.Span).Address();
        Address standby = (await StandbyRole.ReadAsync(views, contract).ConfigureAwait(false)).Verifier;
        return new GovernanceDetails(
            terms.ToImmutableSortedDictionary(),
            verifier,
            await ProverSet.ReadAsync(views, verifier).ConfigureAwait(false),
            Vetoes(views, await views.CallAsync(RollupCalls.Query("vetoes")).ConfigureAwait(false)),
            await views.NumberAsync("usersCanLeave").ConfigureAwait(false) == 1)
        {
            StandbyProvers = standby.IsZero ? null : await ProverSet.ReadAsync(views, standby).ConfigureAwait(false),
        };
    }

    private static GovernanceState WithRemedies(GovernanceState state, StandbyRole standby, Bytes council)
    {
        AbiReader reader = new(council.Span);
        (Address account, bool mayAct) = (reader.Address(), reader.Boolean());
        return state with
        {
            Standby = standby.Verifier,
            IsTakenOver = standby.IsTakenOver,
            IsSwapped = standby.IsSwapped,
            Council = account,
            CouncilMayAct = mayAct && !account.IsZero,
        };
    }

    private static async Task<TreasuryState?> ReadTreasuryAsync(PinnedViews views, GovernanceCalls calls)
    {
        Bytes word = await views.TryCallAsync(calls.ToGovernor("treasury", new AbiTuple())).ConfigureAwait(false);
        Address treasury = new AbiReader(word.Span).Address();
        return treasury.IsZero ? null : TreasuryState.Read(
            treasury, await views.TryCallAsync(new L1Call(treasury, TreasuryCalls.Status)).ConfigureAwait(false));
    }

    private static ScheduledChange[] Scheduled(PinnedViews views, Bytes answer, GovernanceCalls calls)
    {
        AbiArray entries = ArrayAt(views, answer, 1);
        return
        [
            .. Enumerable.Range(0, entries.Count).Select(i => Entry(views, entries.Dynamic(i), calls))
                .OrderBy(static entry => entry.ReadyAt),
        ];
    }

    private static ScheduledChange Entry(PinnedViews views, Bytes entry, GovernanceCalls calls)
    {
        AbiReader reader = new(entry.Span);
        (Address target, ulong readyAt, Hash256 salt) = (reader.Address(), reader.UInt64(), reader.Hash());
        L1Call call = new(target, reader.Bytes());
        views.Expect(!reader.Failed);
        return new ScheduledChange(GovernanceCalls.IdOf(call, salt), call, salt, readyAt, calls.Decode(call));
    }

    private static ImmutableArray<L2Fork> Forks(PinnedViews views, Bytes answer)
    {
        AbiArray array = ArrayAt(views, answer, 0);
        AbiReader reader = new(array.Elements.Span);
        List<L2Fork> forks = [];
        for (int i = 0; i < array.Count; i++)
        {
            forks.Add(new L2Fork(reader.Hash(), reader.UInt64()));
        }

        views.Expect(!reader.Failed);
        return [.. forks.OrderBy(static fork => fork.Time)];
    }

    private static ImmutableArray<(Address, ulong, ulong)> Vetoes(PinnedViews views, Bytes answer)
    {
        AbiReader numbers = new(ArrayAt(views, answer, 1).Elements.Span);
        AbiReader times = new(ArrayAt(views, answer, 2).Elements.Span);
        List<(Address, ulong, ulong)> vetoes = [];
        foreach (Address verifier in new AbiReader(answer.Span).Addresses())
        {
            vetoes.Add((verifier, numbers.UInt64(), times.UInt64()));
        }

        return [.. vetoes];
    }

    private static AbiArray ArrayAt(PinnedViews views, Bytes answer, int place)
    {
        AbiArray? array = AbiArray.At(answer, place);
        views.Expect(array is not null);
        return array ?? default;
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

    private GovernanceState Roles(Bytes answer)
    {
        AbiReader reader = new(answer.Span);
        return new GovernanceState
        {
            Calls = new GovernanceCalls(rollup, reader.Address()),
            Delay = reader.UInt64(),
            Guardian = reader.Address(),
            MaxPause = reader.UInt64(),
            PausedUntil = reader.UInt64(),
        };
    }
}
