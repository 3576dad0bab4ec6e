using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Vault;

/// <summary>Calldata and answers of the treasury's repayments (contracts/src/Repayments.sol).</summary>
internal static class RepaymentCalls
{
    public static Bytes Workers => Call("workers", new AbiTuple());

    public static Bytes EnrolValidator(Address validator, IEnumerable<Address> keys, CompactSignature signature) =>
        Call("enrolValidator", new AbiTuple().Add(validator).AddArray(ListOf(keys)).Add(signature.R).Add(signature.Vs));

    public static Bytes EnrolProver(Address prover) => Call("enrolProver", new AbiTuple().Add(prover));

    public static Bytes Repay(Address worker) => Call("repay", new AbiTuple().Add(worker));

    public static Bytes Nonce(Address validator) => Call("nonces", new AbiTuple().Add(validator));

    /// <summary>Asks for the wei that some keys were ever repaid, and that all were.</summary>
    public static Bytes Repaid(IEnumerable<Address> keys) => Call("repaid", new AbiTuple().AddArray(ListOf(keys)));

    public static Hash256 HashOf(IEnumerable<Address> keys) => Keccak256.Hash(ListOf(keys).Encode());

    /// <summary>Reads the answer of <see cref="Workers"/>; null for anything else.</summary>
    public static Roster? ReadWorkers(Bytes answer)
    {
        AbiReader head = new(answer.Span);
        _ = head.UInt64();
        ImmutableArray<Address> provers = head.Addresses();
        if (head.Failed || AbiArray.At(answer, 0) is not { } array)
        {
            return null;
        }

        AbiReader list = new(array.Elements.Span);
        List<Worker> enrolled = [];
        for (int i = 0; i < array.Count; i++)
        {
            enrolled.Add(new Worker(list.Address(), list.UInt256(), list.Hash()));
        }

        return list.Failed ? null : new Roster([.. enrolled], provers);
    }

    private static AbiTuple ListOf(IEnumerable<Address> keys) =>
        keys.Aggregate(new AbiTuple(), static (all, key) => all.Add(key));

    private static Bytes Call(string function, AbiTuple arguments) =>
        arguments.EncodeCall(TreasuryCalls.Artifact.Selector(function).Span);

    /// <summary>A validator or prover, the wei that are set aside for it, and the hash of its paying keys.</summary>
    internal sealed record Worker(Address Account, UInt256 Share, Hash256 KeysHash);

    /// <summary>The enrolled workers, and all provers of the rollup's verifier.</summary>
    internal sealed record Roster(ImmutableArray<Worker> Enrolled, ImmutableArray<Address> Provers);
}
