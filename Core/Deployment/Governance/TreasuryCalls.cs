using Cloud.Deployment.Fees;
using Cloud.L1.Abi;
using Cloud.Protocol.Primitives;

namespace Cloud.Deployment.Governance;

/// <summary>Creation code and calldata of the treasury (contracts/src/Treasury.sol).</summary>
public static class TreasuryCalls
{
    /// <summary>The contract's code and errors.</summary>
    public static ContractArtifact Artifact => ContractArtifact.Load("Treasury");

    /// <summary>Refills the payees and pays the surplus. It returns both sums.</summary>
    public static Bytes Distribute => Artifact.Selector("distribute");

    /// <summary>Asks for the <see cref="TreasuryState"/>.</summary>
    internal static Bytes Status => Artifact.Selector("status");

    /// <summary>What a distribution pays in all, by the answer of its simulation.</summary>
    public static UInt256 ReadPaid(Bytes answer)
    {
        AbiReader reader = new(answer.Span);
        return reader.UInt256() + reader.UInt256();
    }

    internal static Bytes Creation(Address rollup, Address recipient, FeeTerms terms, IEnumerable<TreasuryPayee> payees)
    {
        AbiTuple list = payees.Aggregate(new AbiTuple(), static (all, payee) => all.Add(Encode(payee)));
        byte[] arguments = new AbiTuple().Add(rollup).Add(recipient).Add(Encode(terms)).AddArray(list).Encode();
        return (byte[])[.. Artifact.CreationCode.Span, .. arguments];
    }

    internal static AbiTuple Encode(TreasuryPayee payee) =>
        new AbiTuple().Add(payee.Account).Add(payee.Target).Add(payee.DailyLimit);

    internal static AbiTuple Encode(FeeTerms terms) =>
        new AbiTuple().Add((ulong)terms.MarginPercent).Add(terms.MinFloor).Add(terms.MaxFloor);

    internal static TreasuryPayee ReadPayee(ref AbiReader reader) =>
        new(reader.Address(), reader.UInt256(), reader.UInt256());

    internal static FeeTerms ReadTerms(ref AbiReader reader) =>
        new((uint)Math.Min(reader.UInt64(), uint.MaxValue), reader.UInt64(), reader.UInt64());
}
