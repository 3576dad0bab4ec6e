using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Proofs;

/// <summary>Checks proofs of a transaction's status, without state, network or clock.</summary>
public sealed class ProofVerifier
{
    private static readonly TransactionRules AnyTransaction = new() { AllowDeposits = true, MaxLength = int.MaxValue };

    private static readonly string[] Ladder =
    [
        "stored", "ordered", "preconfirmed", "proposed", "attested", "committed", "locked", "checkpointed", "proven",
        "finalized",
    ];

    private readonly ProofTrust _trust;

    /// <summary>Makes a verifier.</summary>
    /// <param name="trust">What to take for granted; null for nothing.</param>
    public ProofVerifier(ProofTrust? trust = null) => _trust = trust ?? ProofTrust.None;

    /// <summary>Checks every rung, and that they are about the same place.</summary>
    /// <param name="proof">The proof.</param>
    /// <returns>What is right and what is not.</returns>
    public ProofVerdict Verify(TransactionProof proof)
    {
        ArgumentNullException.ThrowIfNull(proof);
        ImmutableArray<RungVerdict>.Builder verdicts = ImmutableArray.CreateBuilder<RungVerdict>(proof.Rungs.Length);
        Walk walk = new(proof, new SigningDomains(proof.Context, _trust.Signatures), CheckCommittee(proof));
        int highest = -1;
        foreach (ProofRung rung in proof.Rungs)
        {
            // A later rung of a lower status would replace the chunk and the receipt that the higher ones vouch for.
            int place = Array.IndexOf(Ladder, rung.Status);
            if (place <= highest)
            {
                verdicts.Add(new(rung.Status, ProofFault.OtherPlace, $"{rung.Status} is not above the rung before it", null));
                continue;
            }

            highest = place;
            verdicts.Add(_trust.Context is { } context && context != proof.Context
                ? new RungVerdict(rung.Status, ProofFault.OtherRollup, $"the proof is of chain {proof.Context.ChainId}, rollup {proof.Context.Rollup}", null)
                : Confirm(rung, walk.Check(rung), proof));
        }

        ProofVerdict verdict = new(verdicts.MoveToImmutable(), proof.Committee?.Commitment());

        // A flashblock's certificate says nothing of the sealed block that has the receipt.
        bool isLoose = proof.Rungs is [.., ProofRung.AttestedFlashblock];
        Transaction? shown =
            (Transaction.Decode(walk.Raw.Span, AnyTransaction) as TransactionDecoding.Decoded)?.Transaction;
        return verdict.IsValid
            ? verdict with { Transaction = shown, Sender = SenderOf(shown), Receipt = isLoose ? null : walk.Receipt }
            : verdict;
    }

    /// <summary>Checks that a quorum of the trusted committee has attested a chunk, and so its block.</summary>
    /// <returns>What is wrong; null for nothing.</returns>
    public string? FindFault(Committee committee, ChunkProposal chunk, ChunkCertificate certificate)
    {
        ArgumentNullException.ThrowIfNull(chunk);
        ProofRung.Attested rung = new(certificate);
        TransactionProof proof = new(_trust.Context ?? chunk.Context, default, committee, [rung]);
        Walk walk = new(proof, new(proof.Context, _trust.Signatures), CheckCommittee(proof), chunk.Header);
        RungVerdict verdict = Confirm(rung, walk.Check((ProofRung)rung), proof);
        return verdict.IsValid ? null : verdict.IsSound ? "no committee is trusted" : verdict.Detail;
    }

    private Address? SenderOf(Transaction? transaction) => transaction is not null
        && (_trust.Signatures is { } scheme && transaction.Deposit is null
            ? scheme.TryRecover(transaction.Fields.SigningHash(), transaction.Signature, out Address sender)
            : transaction.TryGetSender(out sender)) ? sender : null;

    /// <summary>Compares a sound rung with what is trusted.</summary>
    private RungVerdict Confirm(ProofRung rung, RungVerdict verdict, TransactionProof proof)
    {
        (int needed, string lack) = rung switch
        {
            ProofRung.Checkpointed => (1, "L1 does not have this checkpoint, or has removed it"),
            ProofRung.Proven => (2, "L1 has no proof of this checkpoint"),
            ProofRung.Finalized => (3, "in L1's final block, no proof of it has outlasted its challenge period"),
            _ => (0, ""),
        };
        return !verdict.IsSound ? verdict
            : needed == 0 ? verdict with { IsValid = _trust.CommitteeCommitment is { } && proof.Committee is { } }
            : _trust.StatusesOnL1 < needed ? new RungVerdict(rung.Status, ProofFault.NotOnL1, lack, null)
            : verdict with { IsValid = _trust.StatusesOnL1 is not null };
    }

    private string? CheckCommittee(TransactionProof proof)
    {
        if (proof.Committee is not { } committee)
        {
            return null;
        }

        if (_trust.CommitteeCommitment is { } trusted && committee.Commitment() != trusted)
        {
            return $"the committee of the proof, {committee.Commitment()}, is not the trusted one, {trusted}";
        }

        ulong? slot = proof.Rungs.Select(SlotOf).FirstOrDefault(known => known is not null);
        return _trust.SlotsPerEpoch is { } slots && slot is { } of && of / (ulong)slots != committee.Epoch
            ? $"slot {of} is of epoch {of / (ulong)slots}, and the committee of epoch {committee.Epoch}"
            : null;
    }

    private static ulong? SlotOf(ProofRung rung) => rung switch
    {
        ProofRung.Stored stored => stored.Certificate.Header.Round.Slot,
        ProofRung.Ordered ordered => ordered.List.Header.Round.Slot,
        ProofRung.Preconfirmed preconfirmed => preconfirmed.Flashblock.Payload.Slot,
        ProofRung.Proposed proposed => proposed.Chunk.Header.Slot,
        ProofRung.Attested attested => attested.Certificate.Slot,
        ProofRung.AttestedFlashblock attested => attested.Certificate.Slot,
        ProofRung.Committed committed => committed.Certificate.View.Slot,
        ProofRung.Locked locked => locked.Certificate.Checkpoint.Slot,
        ProofRung.Checkpointed checkpointed => checkpointed.Header.Slot,
        _ => null,
    };

    /// <summary>One proof on its way up the ladder.</summary>
    private sealed class Walk(
        TransactionProof proof, SigningDomains domains, string? committeeFault, ChunkHeader? given = null)
    {
        private FlashblockPayload? _flashblock;
        private ChunkHeader? _chunk = given;
        private CheckpointHeader? _checkpoint;
        private L1Anchor? _landed;
        private L1Anchor? _proven;

        /// <summary>The transaction as it was signed; empty where only its hash is shown.</summary>
        public Bytes Raw { get; private set; }

        public Receipt? Receipt { get; private set; }

        public RungVerdict Check(ProofRung rung) => rung switch
        {
            ProofRung.Stored stored => Check(stored),
            ProofRung.Ordered ordered => Check(ordered),
            ProofRung.Preconfirmed preconfirmed => Check(preconfirmed),
            ProofRung.Proposed proposed => Check(proposed),
            ProofRung.Attested attested => Check(attested),
            ProofRung.AttestedFlashblock attested => Check(attested),
            ProofRung.Committed committed => Check(committed),
            ProofRung.Locked locked => Check(locked),
            ProofRung.Checkpointed checkpointed => Check(checkpointed),
            ProofRung.Proven proven => CheckAnchor(proven, proven.L1, _landed, ref _proven),
            ProofRung.Finalized finalized => CheckAnchor(finalized, finalized.L1, _proven ?? _landed, ref _proven),
            _ => throw new InvalidOperationException("Not a known rung."),
        };

        private static RungVerdict Fail(ProofRung rung, ProofFault fault, string detail) => new(rung.Status, fault, detail, null);

        private RungVerdict? CheckProducer(ProofRung rung, SigningContext context, in Statement statement, in Signature signature, in Address producer, ulong slot)
        {
            if (context != proof.Context)
            {
                return Fail(rung, ProofFault.OtherRollup, $"the message is of chain {context.ChainId}, rollup {context.Rollup}");
            }

            if (!domains.TryRecover(in statement, in signature, out Address signer) || signer != producer)
            {
                return Fail(rung, ProofFault.WrongSignature, $"the signature is not that of the producer {producer}");
            }

            if (proof.Committee is not { } committee)
            {
                return null;
            }

            return committeeFault is not null ? Fail(rung, ProofFault.OtherCommittee, committeeFault)
                : committee.ProposerAt(slot) != producer
                    ? Fail(rung, ProofFault.NotTheProposer, $"the proposer of slot {slot} was {committee.ProposerAt(slot)}, not {producer}")
                    : null;
        }

        private RungVerdict Check(ProofRung.Stored rung) =>
            CheckBatch(rung, rung.Certificate.Header, rung.Transactions)
            ?? CheckQuorum(
                rung, rung.Certificate, rung.Keys,
                $"stored batch {rung.Certificate.Header.Hash} of {rung.Certificate.Header.Producer}");

        private RungVerdict Check(ProofRung.Ordered rung)
        {
            (BatchHeader list, Hash256 batch) = (rung.List.Header, rung.Certificate.Header.Hash);
            return CheckBatch(rung, rung.Certificate.Header, rung.Transactions)
                ?? (list.Listing is { } terms && rung.Batches.Contains(batch)
                    && FlashblockPrefix.HashOf(rung.Batches.AsSpan()) == terms.BatchesHash
                    ? CheckQuorum(
                        rung, rung.List, rung.Keys,
                        $"accepted list {terms.Height} of slot {list.Round.Slot}, with batch {batch}")
                    : Fail(rung, ProofFault.TransactionMissing, "the list does not hold the batch"));
        }

        private RungVerdict? CheckBatch(ProofRung rung, BatchHeader header, ImmutableArray<Hash256> transactions) =>
            proof.Rungs.Length > 1 ? Fail(rung, ProofFault.OtherPlace, $"{rung.Status} is a proof of its own")
            : header.Listing is null && transactions.Contains(proof.Transaction)
                && FlashblockPrefix.HashOf(transactions.AsSpan()) == header.TransactionsHash ? null
            : Fail(rung, ProofFault.TransactionMissing, "the batch does not hold the transaction");

        private RungVerdict CheckQuorum(
            ProofRung rung, BatchCertificate certificate, ImmutableArray<BlsKey> keys, string deed) =>
            CheckCommittee(rung, out Committee committee)
            ?? (certificate.Check(domains, committee, new BlsAggregation(domains, keys)) is { } refusal
                ? Fail(rung, ProofFault.NoQuorum, $"the certificate is not valid: {refusal.Detail}")
                : new RungVerdict(
                    rung.Status, ProofFault.None, $"{Members(certificate.Signers().Length, committee)} {deed}", null));

        private RungVerdict Check(ProofRung.Preconfirmed rung)
        {
            FlashblockPayload payload = rung.Flashblock.Payload;
            if (CheckProducer(rung, rung.Flashblock.Context, payload.Statement, rung.Flashblock.Signature, payload.Producer, payload.Slot) is { } fault)
            {
                return fault;
            }

            foreach (Bytes transaction in payload.Diff.Transactions)
            {
                if (Keccak256.Hash(transaction.Span) == proof.Transaction)
                {
                    (_flashblock, Raw) = (payload, transaction);
                    return new RungVerdict(
                        rung.Status,
                        ProofFault.None,
                        $"{payload.Producer} signed flashblock {payload.Index} of chunk {payload.Chunk} in slot {payload.Slot}, block {payload.BlockNumber}, with the transaction",
                        null);
                }
            }

            return Fail(rung, ProofFault.TransactionMissing, "the flashblock does not hold the transaction");
        }

        private RungVerdict Check(ProofRung.Proposed rung)
        {
            (ChunkProposal chunk, ChunkHeader header) = (rung.Chunk, rung.Chunk.Header);
            return CheckProducer(rung, chunk.Context, header.Statement, chunk.Signature, header.Producer, header.Slot)
                ?? CheckContent(rung);
        }

        /// <summary>Whether a chunk has the transaction and its receipt, whoever signed it.</summary>
        private RungVerdict CheckContent(ProofRung.Proposed rung)
        {
            ChunkHeader header = rung.Chunk.Header;
            if (rung.TransactionIndex < 0 || rung.TransactionIndex >= header.Transactions.Length || header.Transactions[rung.TransactionIndex] != proof.Transaction)
            {
                return Fail(rung, ProofFault.TransactionMissing, $"the chunk does not hold the transaction at place {rung.TransactionIndex}");
            }

            if (_flashblock is { } below && (below.Slot, below.Chunk, below.BlockNumber) != (header.Slot, header.Index, header.Block.Number))
            {
                return Fail(rung, ProofFault.OtherPlace, "the flashblock is of another chunk");
            }

            string outcome = "";
            if (!rung.Receipt.IsEmpty || !rung.ReceiptNodes.IsEmpty)
            {
                bool isProven = OrderedTrie.TryFollow(header.Block.ReceiptsRoot, rung.TransactionIndex, rung.ReceiptNodes.AsSpan(), out byte[] value)
                    && value.AsSpan().SequenceEqual(rung.Receipt.Span);
                if (!isProven || Receipt.TryDecode(rung.Receipt.Span, out Receipt? receipt) is not null)
                {
                    return Fail(rung, ProofFault.ReceiptNotProven, "the receipt is not the one that the block's receipts root commits to");
                }

                Receipt = receipt;
                outcome = UserOperations.HaveSucceeded(receipt!, null) ? ", where it succeeded" : ", where it failed";
            }

            _chunk = header;
            return new RungVerdict(
                rung.Status,
                ProofFault.None,
                $"{header.Producer} signed chunk {header.Index} of slot {header.Slot}, block {header.Block.Number}, with the transaction at place {rung.TransactionIndex}{outcome}",
                null);
        }

        private RungVerdict Check(ProofRung.Attested rung)
        {
            if (_chunk is not { } chunk)
            {
                return Fail(rung, ProofFault.NoFooting, "the chunk is not shown");
            }

            ChunkCertificate certificate = rung.Certificate;
            if ((certificate.Slot, certificate.Producer, certificate.Index, certificate.ChunkHash) != (chunk.Slot, chunk.Producer, chunk.Index, chunk.Hash))
            {
                return Fail(rung, ProofFault.OtherPlace, "the certificate is of another chunk");
            }

            return CheckQuorum(rung, certificate.Check, out string detail)
                ?? new RungVerdict(rung.Status, ProofFault.None, $"{detail} signed the chunk", null);
        }

        private RungVerdict Check(ProofRung.AttestedFlashblock rung)
        {
            FlashblockCertificate certificate = rung.Certificate;
            BlockHeader header = rung.Header;
            if (header.ComputeHash() != certificate.BlockHash
                || (_flashblock is { } shown && (shown.Slot, shown.Producer, shown.Chunk, shown.BlockNumber) != (certificate.Slot, certificate.Producer, certificate.Chunk, header.Number))
                || (_chunk is { } chunk && (chunk.Slot, chunk.Producer, chunk.Index, chunk.Block.Number) != (certificate.Slot, certificate.Producer, certificate.Chunk, header.Number)))
            {
                return Fail(rung, ProofFault.OtherPlace, "the certificate is of another block");
            }

            if (rung.TransactionIndex < 0 || !OrderedTrie.TryFollow(header.TransactionsRoot, rung.TransactionIndex, rung.TransactionNodes.AsSpan(), out byte[] value)
                || Keccak256.Hash(value) != proof.Transaction)
            {
                return Fail(rung, ProofFault.TransactionMissing, $"the block does not hold the transaction at place {rung.TransactionIndex}");
            }

            Raw = value;
            return CheckQuorum(rung, certificate.Check, out string detail)
                ?? new RungVerdict(rung.Status, ProofFault.None, $"{detail} signed the chunk up to flashblock {certificate.Index}", null);
        }

        private RungVerdict Check(ProofRung.Committed rung)
        {
            ViewCertificate commits = rung.Certificate;
            if (proof.Rungs.Length > 1)
            {
                return Fail(rung, ProofFault.OtherPlace, $"{rung.Status} is a proof of its own");
            }

            IEnumerable<Hash256> wanted =
                rung.Headers.SkipLast(1).Select(static header => header.Parent).Prepend(commits.Proposal.Head);
            if (rung.Headers is not [.., var lowest] || !wanted.SequenceEqual(rung.Headers.Select(one => one.Hash)))
            {
                return Fail(rung, ProofFault.OtherPlace, "the headers do not lead down from the proposal");
            }

            return CheckUnsigned(rung, rung.Chunk)
                ?? CheckPlace(rung, lowest, rung.Chunks, out ChunkHeader chunk)
                ?? CheckQuorum(rung, commits.Check, out string detail)
                ?? (commits.IsCommit
                    ? new RungVerdict(
                        rung.Status,
                        ProofFault.None,
                        $"{detail} committed {commits.View}, with the transaction in block {chunk.Block.Number}",
                        null)
                    : Fail(rung, ProofFault.NoQuorum, "the signatures are votes, not commits"));
        }

        private RungVerdict Check(ProofRung.Locked rung)
        {
            LockCertificate certificate = rung.Certificate;
            return CheckPlace(rung, certificate.Checkpoint, rung.Chunks, out ChunkHeader chunk)
                ?? CheckQuorum(rung, certificate.Check, out string detail)
                ?? new RungVerdict(
                    rung.Status, ProofFault.None, $"{detail} locked the checkpoint {certificate.Checkpoint.Hash}, of which the chunk is number {chunk.Index} of {certificate.Checkpoint.Chunks}", null);
        }

        /// <summary>Whether the chunk is in a checkpoint, at its place.</summary>
        private RungVerdict? CheckPlace(ProofRung rung, CheckpointHeader header, ImmutableArray<Hash256> chunks, out ChunkHeader chunk)
        {
            chunk = _chunk!;
            return chunk is null ? Fail(rung, ProofFault.NoFooting, "the chunk is not shown")
                : header.Slot != chunk.Slot || header.FirstBlock + chunk.Index != chunk.Block.Number ? Fail(rung, ProofFault.OtherPlace, "the checkpoint is of other blocks")
                : !header.CommitsTo(chunks.AsSpan()) || chunk.Index >= chunks.Length || chunks[(int)chunk.Index] != chunk.Hash
                    ? Fail(rung, ProofFault.NotCommitted, "the checkpoint's header does not commit to the chunk")
                    : null;
        }

        /// <summary>Checks a chunk for which a checkpoint's header stands, in place of its producer.</summary>
        private RungVerdict? CheckUnsigned(ProofRung rung, ProofRung.Proposed chunk) =>
            chunk.Chunk.Context != proof.Context ? Fail(rung, ProofFault.OtherRollup, "the chunk is of another rollup")
            : CheckContent(chunk) is { IsSound: false } wrong ? Fail(rung, wrong.Fault, wrong.Detail)
            : null;

        private RungVerdict Check(ProofRung.Checkpointed rung)
        {
            CheckpointHeader header = rung.Header;

            // A verdict names the committee whose signatures were checked, so such a proof has none.
            if (rung.UnsignedChunk is not null
                && (proof.Committee is not null || !ReferenceEquals(proof.Rungs[0], rung)))
            {
                return Fail(
                    rung, ProofFault.WrongSignature, "an unsigned chunk comes without a committee or a lower rung");
            }

            if (rung.UnsignedChunk is { } unsigned && CheckUnsigned(rung, unsigned) is { } refused)
            {
                return refused;
            }

            if (CheckPlace(rung, header, rung.Chunks, out ChunkHeader chunk) is { } misplaced)
            {
                return misplaced;
            }

            if (rung.L1.PayloadHash != header.Hash)
            {
                return Fail(rung, ProofFault.OtherPlace, "L1 has another checkpoint");
            }

            string signed = "";
            if (rung.Certificate is { } certificate)
            {
                if (certificate.Slot != header.Slot || certificate.CheckpointHash != header.Hash)
                {
                    return Fail(rung, ProofFault.OtherPlace, "the certificate is of another checkpoint");
                }

                if (CheckQuorum(rung, certificate.Check, out string detail) is { } fault)
                {
                    return fault;
                }

                signed = $", which {detail} signed";
            }

            _checkpoint = header;
            _landed = rung.L1;
            return new RungVerdict(
                rung.Status, ProofFault.None, $"the chunk is number {chunk.Index} of {header.Chunks} in checkpoint {rung.L1.Checkpoint}, hash {header.Hash}{signed}", rung.L1);
        }

        private RungVerdict CheckAnchor(ProofRung rung, L1Anchor anchor, L1Anchor? below, ref L1Anchor? reached)
        {
            if (_checkpoint is not { } checkpoint || below is null)
            {
                return Fail(rung, ProofFault.NoFooting, "the checkpoint is not shown");
            }

            // A proof may cover more checkpoints than this one; it comes no earlier than the checkpoint.
            if (anchor.Checkpoint < below.Checkpoint || anchor.BlockNumber < below.BlockNumber || (anchor.Checkpoint == below.Checkpoint && anchor.PayloadHash != checkpoint.Hash))
            {
                return Fail(rung, ProofFault.OtherPlace, "the L1 block is older than the checkpoint, or of another one");
            }

            reached = anchor;
            string detail = rung is ProofRung.Proven
                ? $"the contract has accepted a proof of checkpoint {_landed!.Checkpoint}"
                : "L1 is final, and no veto can take that proof back";
            return new RungVerdict(rung.Status, ProofFault.None, detail, anchor);
        }

        private static string Members(int signers, Committee committee) => $"{signers} of {committee.Size} members of the committee (quorum {committee.Quorum})";

        private RungVerdict? CheckCommittee(ProofRung rung, out Committee committee)
        {
            committee = proof.Committee!;
            return committee is null ? Fail(rung, ProofFault.NoCommittee, "the committee is not shown")
                : committeeFault is not null ? Fail(rung, ProofFault.OtherCommittee, committeeFault)
                : null;
        }

        private RungVerdict? CheckQuorum(ProofRung rung, Func<SigningDomains, Committee, CertificateCheck> check, out string detail)
        {
            detail = "";
            if (CheckCommittee(rung, out Committee committee) is { } fault)
            {
                return fault;
            }

            CertificateCheck outcome = check(domains, committee);
            if (outcome is not CertificateCheck.Valid valid)
            {
                return Fail(rung, ProofFault.NoQuorum, $"the certificate is not valid: {outcome}");
            }

            detail = Members(valid.Signers, committee);
            return null;
        }
    }
}
