using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Slashing;

/// <summary>What L1's state makes of evidence, before the contract is asked.</summary>
internal abstract record EvidenceCall
{
    private EvidenceCall()
    {
    }

    /// <summary>The calldata, and the offender as the contract has it.</summary>
    internal sealed record Ready(Bytes Data, RegisteredValidator Offender) : EvidenceCall;

    /// <summary>It can never cost stake.</summary>
    internal sealed record Useless(string Reason) : EvidenceCall;

    /// <summary>L1 did not answer.</summary>
    internal sealed record Unknown(string Reason) : EvidenceCall;
}
