using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.Settlement.Tests.Contracts;

public sealed class ProvenWithdrawalTests
{
    [Fact]
    public void A_withdrawal_is_found_in_a_direct_proof_and_among_the_calls_of_a_wallet()
    {
        Address account = Address.Parse(new string('5', 40));
        Withdrawal wanted = new(7UL, account, account, 1_000UL, 21_000UL, new byte[5]);
        Hash256 party = new(new AbiTuple().Add(account).Encode());
        L1Log proven = new(default, [default, wanted.Hash, party, party], default, 0, default, default, 0);
        Bytes other = ProofOf(wanted with { Nonce = 6UL });

        Assert.Equal(wanted.Hash, PortalCalls.FindProven(ProofOf(wanted), proven)?.Hash);
        Bytes both = RollupAbi.Multicall([other, ProofOf(wanted)]);
        Assert.Equal(wanted.Hash, PortalCalls.FindProven(both, proven)?.Hash);
        Assert.Null(PortalCalls.FindProven(other, proven));

        static Bytes ProofOf(Withdrawal withdrawal) =>
            PortalCalls.Prove(withdrawal, new WithdrawalOutput(0, 0, default, default, default), []);
    }
}
