using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.L1.Abi;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Primitives;

namespace Cloud.L1.Contracts;

/// <summary>Calldata of the rollup contract's functions.</summary>
public static class RollupCalls
{
    /// <summary>The version of the contract that this program deploys.</summary>
    public const ulong Version = 4;

    /// <summary>Posts a checkpoint; the transaction carries its blobs.</summary>
    /// <param name="parentBlobsHash"><see cref="CheckpointRecord.BlobsHash"/> of the pending tip.</param>
    /// <param name="signature">The proposer's, of <see cref="RollupDigests.Publication"/>.</param>
    /// <param name="header">The checkpoint's header in RLP.</param>
    /// <param name="depositCount">Messages of the inbox consumed with it and all before it.</param>
    /// <param name="proposerProof">See <see cref="CommitteeTree.ProposerProof"/>.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Propose(
        in Hash256 parentBlobsHash, CompactSignature signature, ReadOnlySpan<byte> header, ulong depositCount, ReadOnlySpan<byte> proposerProof)
    {
        return Call("propose", new AbiTuple().Add(parentBlobsHash).Add(signature.R).Add(signature.Vs).AddBytes(DataOf(header, depositCount, proposerProof)));
    }

    /// <summary>Posts blobs of a checkpoint that has more than one transaction has room for; the transaction carries them.</summary>
    /// <returns>Calldata.</returns>
    public static Bytes PostBlobs() => Call("postBlobs", new AbiTuple());

    /// <summary>Posts a checkpoint with blobs that were posted before, or with a lock after its window.</summary>
    /// <param name="parentBlobsHash"><see cref="CheckpointRecord.BlobsHash"/> of the pending tip.</param>
    /// <param name="signature">Of <see cref="RollupDigests.Publication"/> over all blobs, the transaction's own first: the proposer's, or with a lock anybody's.</param>
    /// <param name="header">The checkpoint's header in RLP.</param>
    /// <param name="depositCount">Messages of the inbox consumed with it and all before it.</param>
    /// <param name="proposerProof">See <see cref="CommitteeTree.ProposerProof"/>.</param>
    /// <param name="parts">Versioned hashes of the blobs of each transaction that came before.</param>
    /// <param name="locked">Shows that a quorum has locked it; null for a checkpoint in its window.</param>
    /// <returns>Calldata.</returns>
    public static Bytes ProposeWith(
        in Hash256 parentBlobsHash,
        CompactSignature signature,
        ReadOnlySpan<byte> header,
        ulong depositCount,
        ReadOnlySpan<byte> proposerProof,
        IReadOnlyList<IReadOnlyList<Hash256>> parts,
        CheckpointLock? locked = null)
    {
        ArgumentNullException.ThrowIfNull(parts);
        AbiTuple lists = new();
        foreach (IReadOnlyList<Hash256> part in parts)
        {
            lists.AddBytes([.. part.SelectMany(static hash => hash.ToArray())]);
        }

        return Call("proposeWith", new AbiTuple()
            .Add(parentBlobsHash).Add(signature.R).Add(signature.Vs).AddBytes(DataOf(header, depositCount, proposerProof)).AddArray(lists)
            .Add(locked?.Encode() ?? CheckpointLock.None));
    }

    /// <summary>Removes a checkpoint with bad attestations and all after it.</summary>
    /// <param name="accusation">What shows it.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Invalidate(Accusation accusation)
    {
        ArgumentNullException.ThrowIfNull(accusation);
        AbiTuple hashes = new();
        foreach (Hash256 hash in accusation.BlobHashes)
        {
            hashes.Add(hash);
        }

        AbiTuple members = new();
        foreach (Address member in accusation.Committee.Members)
        {
            members.Add(member);
        }

        AbiTuple openings = new();
        foreach ((Hash256 value, Bytes proof) in accusation.Openings)
        {
            openings.Add(new AbiTuple().Add(value).AddBytes(proof.Span));
        }

        return Call("invalidate", new AbiTuple().Add(new AbiTuple()
            .Add(accusation.Number).Add(accusation.Checkpoint.Encode()).Add(accusation.Parent.Encode()).AddArray(hashes).Add(accusation.Committee.Seed)
            .AddArray(members).AddBytes(accusation.Commitment.Span).Add(accusation.Member).AddArray(openings)));
    }

    /// <summary>Proves the checkpoints after the proven one up to a number.</summary>
    /// <param name="to">The number.</param>
    /// <param name="last">That checkpoint.</param>
    /// <param name="next">The one after it; null where there is none.</param>
    /// <param name="proof">For the verifier.</param>
    /// <param name="committee">The committee of the last one's epoch.</param>
    /// <param name="attestations">Its quorum's attestations of the last one.</param>
    /// <returns>Calldata.</returns>
    public static Bytes SubmitProof(
        ulong to, CheckpointRecord last, CheckpointRecord? next, ReadOnlySpan<byte> proof, Committee committee,
        BlobAttestations attestations)
    {
        ArgumentNullException.ThrowIfNull(last);
        ArgumentNullException.ThrowIfNull(committee);
        ArgumentNullException.ThrowIfNull(attestations);
        AbiTuple head = new AbiTuple().Add(committee.Seed).Add((byte)attestations.Kind);
        AbiTuple certificate = CheckpointLock.AddQuorum(
            head, committee.Members, attestations.Signers, attestations.Signatures);
        return Call("submitProof", ProofOf(to, last, next, proof).Add(certificate));
    }

    /// <summary>Slashes the signer of two contradictory messages.</summary>
    /// <param name="position">What they have in common.</param>
    /// <param name="first">One of them.</param>
    /// <param name="second">The other one.</param>
    /// <returns>Calldata.</returns>
    public static Bytes SlashEquivocation(EquivocationPosition position, EquivocatingMessage first, EquivocatingMessage second)
    {
        ArgumentNullException.ThrowIfNull(position);
        ArgumentNullException.ThrowIfNull(first);
        ArgumentNullException.ThrowIfNull(second);
        AbiTuple common = new AbiTuple().Add(position.Kind).Add(position.Slot).Add(position.Producer).Add(position.Chunk).Add(position.Index).Add(position.Attestation);
        return Call("slashEquivocation", new AbiTuple().Add(common).Add(Encode(first)).Add(Encode(second)));
    }

    /// <summary>Registers a validator; the stake is the transaction's value.</summary>
    /// <param name="withdrawer">Who gets the stake back.</param>
    /// <param name="signature">The validator's, of <see cref="RollupDigests.Registration"/>.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Register(in Address withdrawer, CompactSignature signature) =>
        Call("register", new AbiTuple().Add(withdrawer).Add(signature.R).Add(signature.Vs));

    /// <summary>Begins a validator's exit; the withdrawer sends it.</summary>
    /// <param name="validator">The validator.</param>
    /// <returns>Calldata.</returns>
    public static Bytes RequestExit(in Address validator) => Call("requestExit", new AbiTuple().Add(validator));

    /// <summary>Releases a stake after the exit delay.</summary>
    /// <param name="validator">The validator.</param>
    /// <returns>Calldata.</returns>
    public static Bytes WithdrawStake(in Address validator) => Call("withdrawStake", new AbiTuple().Add(validator));

    /// <summary>Draws the committee that is due in this epoch.</summary>
    /// <returns>Calldata.</returns>
    public static Bytes SetUpEpoch() => Call("setUpEpoch", new AbiTuple());

    /// <summary>Drops unproven checkpoints whose window has passed.</summary>
    /// <returns>Calldata.</returns>
    public static Bytes Prune() => Call("prune", new AbiTuple());

    /// <summary>Ends a chain without proofs for ever.</summary>
    /// <returns>Calldata.</returns>
    public static Bytes Close() => Call("close", new AbiTuple());

    /// <summary>Announces the end of the chain, which <see cref="Close"/> needs.</summary>
    /// <returns>Calldata.</returns>
    public static Bytes AnnounceClose() => Call("announceClose", new AbiTuple());

    /// <summary>Prepares places of the ring.</summary>
    /// <param name="from">First place.</param>
    /// <param name="to">The place after the last one.</param>
    /// <returns>Calldata.</returns>
    public static Bytes WarmRing(ulong from, ulong to) => Call("warmRing", new AbiTuple().Add(from).Add(to));

    /// <summary>Sends a message to L2; the value is minted there.</summary>
    /// <param name="to">Whom it calls on L2.</param>
    /// <param name="gasLimit">Gas of the L2 transaction.</param>
    /// <param name="data">Its calldata.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Deposit(in Address to, ulong gasLimit, ReadOnlySpan<byte> data) => Call("deposit", new AbiTuple().Add(to).Add(gasLimit).AddBytes(data));

    /// <summary>Queues a transaction that no proposer can leave out, with a value of its own.</summary>
    /// <param name="to">Whom it calls on L2.</param>
    /// <param name="value">Wei that it sends, from what the sender then has on L2: what the transaction on L1 brings is there first.</param>
    /// <param name="gasLimit">Gas of the transaction on L2.</param>
    /// <param name="data">Its calldata.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Force(in Address to, in UInt256 value, ulong gasLimit, ReadOnlySpan<byte> data) =>
        Call("depositTransaction", new AbiTuple().Add(to).Add(value).Add(gasLimit).Add(0UL).AddBytes(data));

    /// <summary>Several calls in one transaction.</summary>
    /// <param name="calls">Calldata of each.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Multicall(ImmutableArray<Bytes> calls)
    {
        AbiTuple items = new();
        foreach (Bytes call in calls)
        {
            items.AddBytes(call.Span);
        }

        return Call("multicall", new AbiTuple().AddArray(items));
    }

    /// <summary>Calldata of a function that takes one integer or nothing, such as <c>committees</c> or <c>tips</c>.</summary>
    /// <param name="function">Name of the function.</param>
    /// <param name="argument">The integer; null for none.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Query(string function, ulong? argument = null) =>
        Call(function, argument is { } value ? new AbiTuple().Add(value) : new AbiTuple());

    /// <summary>Calldata of a function that takes one address, such as <c>validators</c>.</summary>
    /// <param name="function">Name of the function.</param>
    /// <param name="argument">The address.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Query(string function, in Address argument) => Call(function, new AbiTuple().Add(argument));

    /// <summary>Calldata of a function that takes one hash, such as <c>latePublishers</c>.</summary>
    /// <param name="function">Name of the function.</param>
    /// <param name="argument">The hash.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Query(string function, in Hash256 argument) => Call(function, new AbiTuple().Add(argument));

    private static AbiTuple ProofOf(
        ulong to, CheckpointRecord last, CheckpointRecord? next, ReadOnlySpan<byte> proof) =>
        new AbiTuple().Add(to).Add(last.Encode()).Add((next ?? CheckpointRecord.Genesis(default)).Encode())
            .AddBytes(proof);

    /// <summary>A call names the committee without a proposer's path.</summary>
    internal static byte[] DataOfCall(ReadOnlySpan<byte> header, ulong depositCount, Committee committee) =>
        DataOf(header, depositCount, [.. committee.Seed.ToArray(), (byte)committee.Members.Length]);

    private static byte[] DataOf(ReadOnlySpan<byte> header, ulong depositCount, ReadOnlySpan<byte> proposerProof)
    {
        byte[] data = new byte[header.Length + sizeof(ulong) + proposerProof.Length];
        header.CopyTo(data);
        BinaryPrimitives.WriteUInt64BigEndian(data.AsSpan(header.Length), depositCount);
        proposerProof.CopyTo(data.AsSpan(header.Length + sizeof(ulong)));
        return data;
    }

    private static Bytes Call(string function, AbiTuple arguments) => arguments.EncodeCall(ContractArtifact.Rollup.Selector(function).Span);

    internal static AbiTuple Encode(EquivocatingMessage message) =>
        new AbiTuple().Add(message.PayloadHash).Add(message.BlobsHash).Add(message.Signature.R).Add(message.Signature.Vs);
}
