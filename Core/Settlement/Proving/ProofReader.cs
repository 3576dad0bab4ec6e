using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>Reads provers, proofs and vetoes, as of L1's newest block.</summary>
/// <remarks>Each method throws an <see cref="IOException"/> if L1 gives no answer, or a malformed one.</remarks>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract.</param>
public sealed class ProofReader(IL1Client client, Address rollup)
{
    private const string Malformed = "L1's answer about proofs is malformed. Check that the endpoint is in sync.";
    private const int Word = Hash256.Length;

    private ProvingTerms? _known;

    private delegate T Decoder<out T>(ref AbiReader reader);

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
            throw new IOException(Malformed);
        }
    }

    private async Task<ProvingTerms> AskTermsAsync(CancellationToken cancellationToken)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, cancellationToken);
        Bytes word = await views.CallAsync(RollupCalls.Query("verifier")).ConfigureAwait(false);
        Address verifier = new AbiReader(word.Span).Address();
        IRollupContract contract = ContractVersions.Of(await views.NumberAsync("VERSION").ConfigureAwait(false));
        StandbyRole role = await StandbyRole.ReadAsync(views, contract).ConfigureAwait(false);
        ProverSet provers = await ProversOfAsync(verifier).ConfigureAwait(false);
        ProverSet reserve = await ProversOfAsync(role.Verifier).ConfigureAwait(false);
        return new ProvingTerms(
            verifier,
            provers.Provers,
            (int)provers.Threshold,
            await views.NumberAsync("term", (ulong)RollupTerm.ChallengePeriod).ConfigureAwait(false),
            await views.NumberAsync("term", (ulong)RollupTerm.ShortChallengePeriod).ConfigureAwait(false))
        {
            Contract = contract,
            Set = provers,
            ProofWindow = (uint)await views.NumberAsync("proofWindow").ConfigureAwait(false),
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
        await CallAsync(rollup, RollupCalls.Query("proofOf", number), cancellationToken).ConfigureAwait(false)
            is not { } answer ? null : Decode(answer, static (ref reader) =>
            {
                (ulong from, ulong to, ulong payableAt) = (reader.UInt64(), reader.UInt64(), reader.UInt64());
                _ = reader.Hash();
                return new AcceptedProof(from, to, payableAt, reader.Hash(), reader.Boolean());
            });

    /// <summary>Reads the vetoes that stand.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The vetoes, that of the earliest proof first.</returns>
    public async Task<ImmutableArray<StandingVeto>> ReadVetoesAsync(CancellationToken cancellationToken = default)
    {
        Bytes? answer = await CallAsync(rollup, RollupCalls.Query("vetoes"), cancellationToken).ConfigureAwait(false);
        (ImmutableArray<Address> provers, ulong numbers, ulong times) =
            Decode(answer, static (ref reader) => (reader.Addresses(), reader.UInt64(), reader.UInt64()));
        return
        [
            .. provers.Select((prover, i) => new StandingVeto(prover, Element(numbers, i), Element(times, i)))
                .OrderBy(static veto => veto.From),
        ];

        // An array begins with its length.
        ulong Element(ulong array, int index) =>
            Decode(answer, static (ref reader) => reader.UInt64(), array + (Word * (1 + (ulong)index)));
    }

    /// <summary>Reads whether the chain is closed.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The number of the checkpoint at which it has ended; null while it is open.</returns>
    public async Task<ulong?> FindEndAsync(CancellationToken cancellationToken = default) => Decode<ulong?>(
        await CallAsync(rollup, RollupCalls.Query("ended"), cancellationToken).ConfigureAwait(false),
        static (ref reader) => reader.Boolean() ? reader.UInt64() : null);

    /// <summary>The proof of a checkpoint that L1's events show as proven.</summary>
    internal async Task<AcceptedProof> ReadProofAsync(ulong number, CancellationToken token) =>
        await FindProofAsync(number, token).ConfigureAwait(false) is { } proof
        && proof.From <= number && number <= proof.To
            ? proof
            : throw new IOException(
                $"L1 has no proof of checkpoint {number}, though its events show one. Check the endpoint.");

    /// <summary>Reads the close delay in seconds, and the Unix time of the last revocation or 0.</summary>
    internal async Task<(ulong CloseDelay, ulong RevokedAt)> ReadCloseDelayAsync(CancellationToken token) => (
        Decode(
            await CallAsync(rollup, RollupCalls.Query("closeDelay"), token).ConfigureAwait(false),
            static (ref reader) => reader.UInt64()),
        (await Revocations.ReadAsync(client, rollup, token).ConfigureAwait(false)).LastTime);

    /// <summary>The hash of the last checkpoint of the proof that covers a checkpoint; null for none.</summary>
    internal async Task<Hash256?> FindProofEndAsync(ulong number, CancellationToken token) =>
        await CallAsync(rollup, RollupCalls.Query("proofOf", number), token).ConfigureAwait(false) is { } answer
            ? Decode(answer, static (ref reader) => reader.Hash(), 3 * Word)
            : null;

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
    internal async Task<bool> WasLiftedAfterAsync(ulong time, CancellationToken token) => time < Decode(
        await CallAsync(rollup, RollupCalls.Query("payoutOf", 0UL), token).ConfigureAwait(false),
        static (ref reader) => reader.UInt64(),
        2 * Word);

    /// <summary>The places of the provers that have approved a statement on L1.</summary>
    internal async Task<ImmutableHashSet<int>> ReadApprovalsAsync(
        ProvingTerms terms, Hash256 statement, CancellationToken cancellationToken)
    {
        Bytes call = ProofCalls.OfVerifier("approvals", new AbiTuple().Add(statement));
        byte[] bits = Decode(
            await CallAsync(terms.Verifier, call, cancellationToken).ConfigureAwait(false),
            static (ref reader) => reader.Hash()).ToArray();
        return [.. Enumerable.Range(0, terms.Provers.Length).Where(i => (bits[^(1 + (i / 8))] & (1 << (i % 8))) != 0)];
    }

    private static T Decode<T>(Bytes? answer, Decoder<T> decode, ulong offset = 0)
    {
        Bytes data = answer.GetValueOrDefault();
        AbiReader reader = new(data.Span[(int)Math.Min(offset, (ulong)data.Length)..]);
        T value = decode(ref reader);
        return reader.Failed ? throw new IOException(Malformed) : value;
    }

    /// <summary>An earlier proof can be open while this one pays, but for no longer than a challenge period.</summary>
    private async Task<bool> HasOutlastedEarlierAsync(AcceptedProof paying, ulong now, CancellationToken token) =>
        now - paying.PayableAt >= (_known ?? await ReadTermsAsync(token).ConfigureAwait(false)).ChallengePeriod;

    /// <summary>Returns null if the call reverts.</summary>
    private async Task<Bytes?> CallAsync(Address contract, Bytes data, CancellationToken token)
    {
        CallOutcome result = await client
            .CallAsync(new L1Call(contract, data), BlockTag.Latest, token).ConfigureAwait(false);
        return (result as CallOutcome.Returned)?.Data;
    }
}
