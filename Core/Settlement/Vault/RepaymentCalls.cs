using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Vault;

/// <summary>Calldata and answers of the treasury's repayments (contracts/src/Repayments.sol).</summary>
internal static class RepaymentCalls
{
    public static Bytes EnrolValidator(Address validator, IEnumerable<Address> keys, CompactSignature signature) =>
        TreasuryAbi.EnrolValidator(validator, keys, signature.R, signature.Vs);

    public static Hash256 HashOf(IEnumerable<Address> keys) =>
        Keccak256.Hash(keys.Aggregate(new AbiTuple(), static (all, key) => all.Add(key)).Encode());

    /// <summary>Null where the answer is malformed.</summary>
    public static Roster? ReadWorkers(Bytes answer) => TreasuryAbi.Workers.Read(answer) is var (enrolled, provers)
        ? new Roster([.. enrolled.Select(static one => new Worker(one.Account, one.Share, one.KeysHash))], provers)
        : null;

    /// <summary>A validator or prover, the wei that are set aside for it, and the hash of its paying keys.</summary>
    internal sealed record Worker(Address Account, UInt256 Share, Hash256 KeysHash);

    /// <summary>The enrolled workers, and all provers of the rollup's verifier.</summary>
    internal sealed record Roster(ImmutableArray<Worker> Enrolled, ImmutableArray<Address> Provers);
}
