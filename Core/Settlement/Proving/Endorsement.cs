using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.BlobStores;

namespace Cloud.Settlement.Proving;

/// <summary>One prover's endorsement of a statement, and what it knows of the others'. Not thread-safe.</summary>
/// <param name="statement">A statement that this prover has computed from its own execution.</param>
/// <param name="terms">The provers, of whom the key is one.</param>
/// <param name="chainId">L1's chain id.</param>
/// <param name="key">This prover's key.</param>
/// <param name="shares">Where provers put their signatures; null for nowhere. Nobody trusts it.</param>
/// <param name="account">This prover on L1; null on a contract without vetoes.</param>
internal sealed class Endorsement(
    EpochStatement statement,
    ProvingTerms terms,
    ulong chainId,
    IL1Signer key,
    IBlobStore? shares,
    ProverAccount? account)
{
    private readonly int _place = terms.Provers.IndexOf(key.Address);
    private readonly long _madeAt = account?.Time.GetTimestamp() ?? 0;
    private ImmutableSortedDictionary<int, Signature> _signatures = ImmutableSortedDictionary<int, Signature>.Empty;
    private ImmutableHashSet<int> _approvals = [];
    private Hash256 _approvalsAt;
    private long? _readyAt;

    /// <summary>How many provers have signed or approved the statement.</summary>
    public int Count => _approvals.Union(_signatures.Keys).Count;

    /// <summary>Whether they make a proof.</summary>
    public bool IsEnough => terms.Set.IsEnough(_approvals.Union(_signatures.Keys));

    /// <summary>Whether L1 has this prover's approval.</summary>
    public bool IsApproved => _approvals.Contains(_place);

    /// <summary>The signatures that L1 lacks, as the verifier wants them.</summary>
    public Bytes Proof => EpochStatement.Proof(_signatures.RemoveRange(_approvals));

    /// <summary>Whether another process with this key gets time to act first.</summary>
    public bool IsDelayed => account is not null && account.Time.GetElapsedTime(_madeAt) < account.Delay;

    /// <summary>Whether to approve now. With a shared store, that is only worth its fee if no proof comes.</summary>
    public bool NeedsApproval => account is not null && terms.Provers.Length > 1 && !IsApproved && !IsDelayed
        && (shares is null || account.Time.GetElapsedTime(_madeAt) >= account.Turn * terms.Provers.Length);

    public bool IsOf(EpochStatement other, ProvingTerms now) =>
        statement.Hash == other.Hash && terms.Verifier == now.Verifier;

    /// <summary>Signs, and reads the others' signatures and approvals.</summary>
    /// <param name="head">L1's newest block: approvals are read once for each.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="IOException">The signer, the store or L1 has failed.</exception>
    public async Task RefreshAsync(Hash256 head, CancellationToken cancellationToken)
    {
        if (!_signatures.ContainsKey(_place))
        {
            await SignAsync(cancellationToken).ConfigureAwait(false);
        }

        for (int place = 0; place < terms.Provers.Length; place++)
        {
            if (!_signatures.ContainsKey(place)
                && await FindShareAsync(terms.Provers[place], cancellationToken).ConfigureAwait(false) is { } signature)
            {
                _signatures = _signatures.Add(place, signature);
            }
        }

        if (account is not null && terms.Provers.Length > 1 && _approvalsAt != head)
        {
            _approvals = await account.Reader.ReadApprovalsAsync(terms, statement.Hash, cancellationToken)
                .ConfigureAwait(false);
            _approvalsAt = head;
        }
    }

    public async Task<ProverTransaction> ApproveAsync(CancellationToken cancellationToken)
    {
        SenderOutcome outcome = await account!.Sender
            .SendAsync(new L1Request(terms.Verifier, AttestedVerifierAbi.Approve(statement.Hash)), cancellationToken)
            .ConfigureAwait(false);
        if (outcome is SenderOutcome.Mined)
        {
            // Others may have approved meanwhile, and be ahead of this prover.
            _approvals = (await account.Reader.ReadApprovalsAsync(terms, statement.Hash, cancellationToken)
                .ConfigureAwait(false)).Add(_place);
        }

        return new ProverTransaction(ProverAction.Approval, statement.To, outcome);
    }

    /// <summary>Whether this prover sends what any of them could. Call it only while that is due.</summary>
    /// <remarks>
    /// All provers see the same approvals at the same time, and all but one would pay for a transaction that reverts.
    /// So each waits one turn for every approver ahead of it. The order rotates to share the cost. Second provers
    /// submit no proof, and have no turn.
    /// </remarks>
    /// <param name="epoch">The statement's epoch.</param>
    public bool IsTurn(ulong epoch)
    {
        if (account is null)
        {
            return true;
        }

        int count = terms.Provers.Length;
        int first = (int)(epoch % (ulong)count);
        int ahead = _approvals.Count(
            place => !terms.Set.IsSecond(place) && (place + count - first) % count < (_place + count - first) % count);
        _readyAt ??= account.Time.GetTimestamp();
        return account.Time.GetElapsedTime(_readyAt.Value) >= (account.Turn * ahead) + account.Delay;
    }

    /// <summary>A share holds for one verifier, and is never replaced. Older releases name no verifier.</summary>
    private Hash256 NameOf(Address prover) => Keccak256.Hash(
    [
        .. statement.Hash.ToArray(), .. prover.ToArray(), .. terms.Contract.HasRemedies ? terms.Verifier.ToArray() : [],
    ]);

    private async Task SignAsync(CancellationToken cancellationToken)
    {
        SigningOutcome outcome = await key
            .SignAsync(RollupDigests.EpochProof(chainId, terms.Verifier, statement.Hash), cancellationToken)
            .ConfigureAwait(false);
        if (outcome is not SigningOutcome.Signed signed)
        {
            throw new IOException(((SigningOutcome.Failed)outcome).Message);
        }

        if (shares is not null)
        {
            byte[] share = new byte[CompactSignature.Length];
            CompactSignature.From(signed.Signature).CopyTo(share);
            await shares.PutAsync(NameOf(key.Address), share, cancellationToken).ConfigureAwait(false);
        }

        _signatures = _signatures.Add(_place, signed.Signature);
    }

    private async Task<Signature?> FindShareAsync(Address prover, CancellationToken cancellationToken)
    {
        if (shares is null
            || await shares.GetAsync(NameOf(prover), CompactSignature.Length, cancellationToken).ConfigureAwait(false)
                is not { Length: CompactSignature.Length } share)
        {
            return null;
        }

        Signature signature = CompactSignature.Read(share.Span).Expand();
        Hash256 digest = Keccak256.Hash(RollupDigests.EpochProof(chainId, terms.Verifier, statement.Hash));
        return Secp256k1.TryRecover(digest, signature, out Address signer) && signer == prover ? signature : null;
    }
}
