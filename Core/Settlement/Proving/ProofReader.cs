using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>Reads provers, proofs and vetoes, as of L1's newest block.</summary>
/// <remarks>Each method throws an <see cref="IOException"/> if L1 gives no answer, or a malformed one.</remarks>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract.</param>
public sealed class ProofReader(IL1Client client, Address rollup)
{
    private ProvingTerms? _known;

    /// <summary>Reads the verifier, its provers, the standby and the challenge periods.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The terms.</returns>
    public async Task<ProvingTerms> ReadTermsAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return _known = await AskTermsAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception) when (exception.Failure is L1Failure.WrongVersion)
        {
            throw Malformed();
        }
    }

    private async Task<ProvingTerms> AskTermsAsync(CancellationToken cancellationToken)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, cancellationToken);
        Address verifier = await views.ReadAsync(RollupAbi.Verifier).ConfigureAwait(false);
        IRollupContract contract = ContractVersions.Of(await views.ReadAsync(RollupAbi.Version).ConfigureAwait(false));
        StandbyRole role = await StandbyRole.ReadAsync(views, contract).ConfigureAwait(false);
        ProverSet provers = await ProversOfAsync(verifier).ConfigureAwait(false);
        ProverSet reserve = await ProversOfAsync(role.Verifier).ConfigureAwait(false);
        return new ProvingTerms(
            verifier,
            provers.Provers,
            (int)provers.Threshold,
            (ulong)await views.ReadAsync(RollupAbi.Term((ulong)RollupTerm.ChallengePeriod)).ConfigureAwait(false),
            (ulong)await views.ReadAsync(RollupAbi.Term((ulong)RollupTerm.ShortChallengePeriod)).ConfigureAwait(false))
        {
            Contract = contract,
            Set = provers,
            ProofWindow = (uint)await views.ReadAsync(RollupAbi.ProofWindow).ConfigureAwait(false),
            Standby = role.Verifier.IsZero
                ? null
                : new(role.Verifier, reserve.Provers, (int)reserve.Threshold, role.IsDue, role.IsTakenOver)
                {
                    Set = reserve,
                },
        };

        // A verifier's provers never change. One that has shown none is asked again, since the endpoint may lag.
        async Task<ProverSet> ProversOfAsync(Address one) =>
            _known is { Threshold: > 0 } known && known.Verifier == one ? known.Set
            : _known?.Standby is { Threshold: > 0 } other && other.Verifier == one ? other.Set
            : !one.IsZero && await ProverSet.ReadAsync(views, one).ConfigureAwait(false) is { } set ? set
            : new([], 0);
    }

    /// <summary>Finds the proof that covers a checkpoint.</summary>
    /// <param name="number">The checkpoint's number.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The proof; null if the checkpoint is not proven.</returns>
    public async Task<AcceptedProof?> FindProofAsync(ulong number, CancellationToken cancellationToken = default) =>
        await FindAsync(rollup, RollupAbi.ProofOf(number), cancellationToken).ConfigureAwait(false)
            is var (first, proof, isVetoed)
            ? new AcceptedProof(first, proof.To, proof.PayableAt, proof.Statement, isVetoed)
            : null;

    /// <summary>Reads the vetoes that stand.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The vetoes, that of the earliest proof first.</returns>
    public async Task<ImmutableArray<StandingVeto>> ReadVetoesAsync(CancellationToken cancellationToken = default)
    {
        (ImmutableArray<Address> provers, ImmutableArray<ulong> numbers, ImmutableArray<ulong> times) =
            await ReadAsync(rollup, RollupAbi.Vetoes, cancellationToken).ConfigureAwait(false);
        if (numbers.Length != provers.Length || times.Length != provers.Length)
        {
            throw Malformed();
        }

        return
        [
            .. provers.Select((prover, i) => new StandingVeto(prover, numbers[i], times[i]))
                .OrderBy(static veto => veto.From),
        ];
    }

    /// <summary>Reads whether the chain is closed.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The number of the checkpoint at which it has ended; null while it is open.</returns>
    public async Task<ulong?> FindEndAsync(CancellationToken cancellationToken = default) =>
        await ReadAsync(rollup, RollupAbi.Ended, cancellationToken)
            .ConfigureAwait(false) is (true, var last) ? last : null;

    /// <summary>Reads the number of the newest proven checkpoint that no veto holds.</summary>
    internal async Task<ulong> ReadLastUnheldAsync(CancellationToken token) =>
        (await ReadAsync(rollup, RollupAbi.Ended, token).ConfigureAwait(false)).Number;

    /// <summary>The proof of a checkpoint that L1's events show as proven.</summary>
    internal async Task<AcceptedProof> ReadProofAsync(ulong number, CancellationToken token) =>
        await FindProofAsync(number, token).ConfigureAwait(false) is { } proof
        && proof.From <= number && number <= proof.To
            ? proof
            : throw new L1Exception(new L1Failure.Unavailable(
                $"L1 has no proof of checkpoint {number}, though its events show one. Check the endpoint."));

    /// <summary>Reads the close delay in seconds, and the Unix time of the last revocation or 0.</summary>
    internal async Task<(ulong CloseDelay, ulong RevokedAt)> ReadCloseDelayAsync(CancellationToken token) => (
        await ReadAsync(rollup, RollupAbi.CloseDelay, token).ConfigureAwait(false),
        (await Revocations.ReadAsync(client, rollup, token).ConfigureAwait(false)).LastTime);

    /// <summary>The hash of the last checkpoint of the proof that covers a checkpoint; null for none.</summary>
    internal async Task<Hash256?> FindProofEndAsync(ulong number, CancellationToken token) =>
        (await FindAsync(rollup, RollupAbi.ProofOf(number), token).ConfigureAwait(false))?.Proof.Checkpoint;

    /// <summary>The proof of a checkpoint, if no veto can take it back: it pays, and so do all earlier ones.</summary>
    /// <param name="number">The checkpoint.</param>
    /// <param name="known">A checkpoint of which that is known, or 0.</param>
    /// <param name="now">L1's time, in Unix seconds.</param>
    /// <param name="token">Ends the wait.</param>
    internal async Task<AcceptedProof?> FindBeyondVetoAsync(
        ulong number, ulong known, ulong now, CancellationToken token)
    {
        AcceptedProof? found = null;
        while (await FindProofAsync(number, token).ConfigureAwait(false) is { IsVetoed: false } proof
            && proof.PayableAt <= now && proof.From <= number && number <= proof.To)
        {
            found ??= proof;
            if (proof.From <= known + 1 || await HasOutlastedEarlierAsync(proof, now, token).ConfigureAwait(false))
            {
                return found;
            }

            number = proof.From - 1;
        }

        return null;
    }

    /// <summary>The newest checkpoint, up to a proven one, that no veto can take back; 0 for none.</summary>
    /// <inheritdoc cref="FindBeyondVetoAsync" path="/param"/>
    internal async Task<ulong> FindLastBeyondVetoAsync(ulong number, ulong known, ulong now, CancellationToken token)
    {
        ulong last = number;
        while (number > known)
        {
            AcceptedProof proof = await ReadProofAsync(number, token).ConfigureAwait(false);
            if (proof.IsVetoed || proof.PayableAt > now)
            {
                last = proof.From - 1;
            }
            else if (await HasOutlastedEarlierAsync(proof, now, token).ConfigureAwait(false))
            {
                break;
            }

            number = proof.From - 1;
        }

        return last;
    }

    /// <summary>Whether a veto may have been lifted after a Unix time. A reorganisation can undo that.</summary>
    internal async Task<bool> WasLiftedAfterAsync(ulong time, CancellationToken token) =>
        time < (await ReadAsync(rollup, RollupAbi.PayoutOf(0UL), token).ConfigureAwait(false)).VetoLiftedAt;

    /// <summary>The places of the provers that have approved a statement on L1.</summary>
    internal async Task<ImmutableHashSet<int>> ReadApprovalsAsync(
        ProvingTerms terms, Hash256 statement, CancellationToken cancellationToken)
    {
        UInt256 bits = await ReadAsync(terms.Verifier, AttestedVerifierAbi.Approvals(statement), cancellationToken)
            .ConfigureAwait(false);
        return [.. Enumerable.Range(0, terms.Provers.Length).Where(i => !((bits >> i) & UInt256.One).IsZero)];
    }

    private static L1Exception Malformed() =>
        new(new L1Failure.Unavailable("L1's answer about proofs is malformed. Check that the endpoint is in sync."));

    /// <summary>An earlier proof can be open while this one pays, but for no longer than a challenge period.</summary>
    private async Task<bool> HasOutlastedEarlierAsync(AcceptedProof paying, ulong now, CancellationToken token) =>
        now - paying.PayableAt >= (_known ?? await ReadTermsAsync(token).ConfigureAwait(false)).ChallengePeriod;

    private async Task<T> ReadAsync<T>(Address contract, ContractView<T> view, CancellationToken token)
        where T : struct => await FindAsync(contract, view, token).ConfigureAwait(false) ?? throw Malformed();

    /// <summary>What a view returns; null where it reverts.</summary>
    private async Task<T?> FindAsync<T>(Address contract, ContractView<T> view, CancellationToken token)
        where T : struct =>
        await client.CallAsync(new L1Call(contract, view.Data), BlockTag.Latest, token).ConfigureAwait(false)
            is CallOutcome.Returned returned ? view.Read(returned.Data) ?? throw Malformed() : null;
}
