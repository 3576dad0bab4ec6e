using Cloud.Deployment.Fees;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;

namespace Cloud.Deployment.Governance;

/// <summary>Creation code and calldata of the treasury (contracts/src/Treasury.sol).</summary>
public static class TreasuryCalls
{
    /// <summary>The contract's code and errors.</summary>
    public static ContractArtifact Artifact => ContractArtifact.Load("Treasury");

    /// <summary>Refills the payees and pays the surplus. It returns both sums.</summary>
    public static Bytes Distribute => TreasuryAbi.Distribute.Data;

    /// <summary>What a distribution pays in all, by the answer of its simulation.</summary>
    public static UInt256 ReadPaid(Bytes answer) =>
        TreasuryAbi.Distribute.Read(answer) is var (refilled, surplus) ? refilled + surplus : default;

    internal static Bytes Creation(Address rollup, Address recipient, FeeTerms terms, IEnumerable<TreasuryPayee> payees)
    {
        Bytes arguments = TreasuryAbi.Constructor(rollup, recipient, ToAbi(terms), payees.Select(ToAbi));
        return (byte[])[.. Artifact.CreationCode.Span, .. arguments.Span];
    }

    internal static Solidity.Payee ToAbi(TreasuryPayee payee) => new(payee.Account, payee.Target, payee.DailyLimit);

    internal static Solidity.FeeTerms ToAbi(FeeTerms terms) => new(terms.MarginPercent, terms.MinFloor, terms.MaxFloor);

    internal static TreasuryPayee FromAbi(Solidity.Payee payee) => new(payee.Account, payee.Target, payee.DailyLimit);

    internal static FeeTerms FromAbi(Solidity.FeeTerms terms) =>
        new((uint)Math.Min(terms.MarginPercent, uint.MaxValue), terms.MinFloor, terms.MaxFloor);
}
