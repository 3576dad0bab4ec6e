using System.Collections.Immutable;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.Proving;

/// <summary>Reads provers, proofs and vetoes from contract version 3 on, as of L1's newest block.</summary>
/// <remarks>Each method throws an <see cref="IOException"/> if L1 gives no answer, or a malformed one.</remarks>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract.</param>
public sealed class ProofReader(IL1Client client, Address rollup)
{
    // Places in contracts/src/Term.sol.
    private const ulong ChallengePeriodTerm = 9;
    private const ulong ShortChallengePeriodTerm = 10;
    private const int Word = Hash256.Length;

    private ProvingTerms? _known;

    private delegate T Decoder<out T>(ref AbiReader reader);

    /// <summary>Reads the verifier, its provers, the standby and the challenge periods.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The terms.</returns>
    public async Task<ProvingTerms> ReadTermsAsync(CancellationToken cancellationToken = default)
    {
        Address verifier = Decode(
            await CallAsync(rollup, RollupCalls.Query("verifier"), cancellationToken).ConfigureAwait(false),
            static (ref reader) => reader.Address());

        // A failed reading forgets what is known: a reorganisation may have taken an upgrade back.
        (ProvingTerms? known, _known) = (_known, null);
        ContractRules rules = known is { Rules.HasRemedies: true }
            ? known.Rules
            : new(await ReadNumberAsync(RollupCalls.Query("VERSION"), cancellationToken).ConfigureAwait(false));

        // A verifier's provers never change.
        ProvingTerms terms = known?.Verifier == verifier && known.Rules == rules
            ? known
            : await ReadProversAsync(verifier, cancellationToken).ConfigureAwait(false) with { Rules = rules };
        return _known = terms with
        {
            // From version 4 an upgrade can change nothing but this.
            ProofWindow = terms.ProofWindow is not null && !rules.HasRemedies
                ? terms.ProofWindow
                : (uint)await ReadNumberAsync(RollupCalls.Query("proofWindow"), cancellationToken)
                    .ConfigureAwait(false),
            Standby = rules.HasRemedies
                ? await ReadStandbyAsync(known?.Standby, cancellationToken).ConfigureAwait(false)
                : null,
            ChallengePeriod = await ReadTermAsync(ChallengePeriodTerm, cancellationToken).ConfigureAwait(false),
            ShortChallengePeriod =
                await ReadTermAsync(ShortChallengePeriodTerm, cancellationToken).ConfigureAwait(false),
        };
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
        return reader.Failed
            ? throw new IOException("L1's answer about proofs is malformed. Check that the endpoint is in sync.")
            : value;
    }

    private async Task<ProvingTerms> ReadProversAsync(Address verifier, CancellationToken cancellationToken)
    {
        if (await CallAsync(verifier, ProofCalls.OfVerifier("allProvers"), cancellationToken).ConfigureAwait(false)
            is not { } provers)
        {
            return new ProvingTerms(verifier, [], 0, 0, 0);
        }

        ulong threshold = Decode(
            await CallAsync(verifier, ProofCalls.OfVerifier("threshold"), cancellationToken).ConfigureAwait(false),
            static (ref reader) => reader.UInt64());
        return new ProvingTerms(
            verifier, Decode(provers, static (ref reader) => reader.Addresses()), (int)threshold, 0, 0);
    }

    private async Task<StandbyProvers?> ReadStandbyAsync(StandbyProvers? known, CancellationToken cancellationToken)
    {
        (Address verifier, bool isDue, bool isTakenOver) = Decode(
            await CallAsync(rollup, RollupCalls.Query("standby"), cancellationToken).ConfigureAwait(false),
            static (ref reader) => (reader.Address(), reader.Boolean(), reader.Boolean()));
        if (verifier == default)
        {
            return null;
        }

        if (known?.Verifier == verifier)
        {
            return known with { IsDue = isDue, IsTakenOver = isTakenOver };
        }

        ProvingTerms set = await ReadProversAsync(verifier, cancellationToken).ConfigureAwait(false);
        return new StandbyProvers(verifier, set.Provers, set.Threshold, isDue, isTakenOver);
    }

    private Task<ulong> ReadTermAsync(ulong term, CancellationToken cancellationToken) =>
        ReadNumberAsync(RollupCalls.Query("term", term), cancellationToken);

    private async Task<ulong> ReadNumberAsync(Bytes query, CancellationToken cancellationToken) => Decode(
        await CallAsync(rollup, query, cancellationToken).ConfigureAwait(false),
        static (ref reader) => reader.UInt64());

    /// <summary>Returns null if the call reverts.</summary>
    private async Task<Bytes?> CallAsync(Address contract, Bytes data, CancellationToken cancellationToken)
    {
        L1Result<CallOutcome> result = await client
            .CallAsync(new L1Call(contract, data), BlockTag.Latest, cancellationToken).ConfigureAwait(false);
        return result.TryGet(out CallOutcome? outcome, out L1Failure? failure)
            ? (outcome as CallOutcome.Returned)?.Data
            : throw new IOException(failure.Message);
    }
}
