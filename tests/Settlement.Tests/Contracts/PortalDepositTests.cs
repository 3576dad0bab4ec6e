using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class PortalDepositTests(Anvil anvil)
{
    // Calls the address in the first word of its calldata with the rest, and reverts with what that one reverts with.
    private const string Forwarder =
        "0x6020360360206000376000600060203603600060006000355af13d600060003e6027573d6000fd5b00";

    [Fact]
    public async Task Every_way_in_gives_the_OP_stack_s_event_just_before_the_inbox_s()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Address to = await portal.AccountAsync("receiver");
        Bytes call = RollupCalls.Force(to, 5, 30_000, [0xab]);

        Assert.Equal((Anvil.Rich, to, 7UL, 5UL), Read(portal, await portal.SendAsync(call, 7UL)));
        Assert.Equal((Anvil.Rich, to, 7UL, 5UL), Read(portal, await portal.Rollup.SendAsync(call, 7UL)));
        Assert.Equal((Anvil.Rich, Anvil.Rich, 3UL, 3UL), Read(portal, await portal.SendAsync(default, 3UL)));
        Assert.Empty((await portal.SendAsync(ByName.Portal("donateETH"), 100UL)).Logs);
        Assert.Equal(1_117UL, await portal.BalanceAsync(portal.Address));
    }

    [Fact]
    public async Task A_contract_deposits_under_its_alias_and_an_account_with_a_delegation_under_its_own_address()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Address contract = await portal.AccountAsync("contract", Forwarder);
        Address delegated = await portal.AccountAsync("delegated", $"0xef0100{contract.ToString()[2..]}");
        byte[] plain = new AbiTuple().Add(portal.Address).Encode();
        Bytes deposit = (byte[])[.. plain, .. RollupCalls.Force(Anvil.Rich, 0, 30_000, []).Span];
        UInt256 alias =
            UInt256.FromBigEndian(contract.ToArray()) + UInt256.Parse("0x1111000000000000000000000000000000001111");

        Assert.Equal(
            new Address(new AbiTuple().Add(alias).Encode().AsSpan(12)),
            Read(portal, await anvil.SendAsync(contract, deposit)).From);
        Assert.Equal(delegated, Read(portal, await anvil.SendAsync(delegated, deposit)).From);
        Assert.Equal((delegated, delegated, 0UL, 0UL), Read(portal, await anvil.SendAsync(delegated, plain)));
        Assert.Equal("ReceiverNotNamed", (await portal.ErrorAsync(plain, contract)).Name);
    }

    [Fact]
    public async Task Nobody_else_speaks_for_the_portal_or_the_rollup()
    {
        TestPortal portal = await TestPortal.StartAsync(anvil);
        Address me = Anvil.Rich;
        Bytes unpaid = new AbiTuple().Add(me).Add(1UL).Add(me).Add(1UL).Add(30_000UL).Add(0UL).AddBytes([])
            .EncodeCall(ContractArtifact.Rollup.Selector("depositFrom").Span);
        AbiTuple record = new AbiTuple().Add(me).Add(me).Add(1UL).Add(1UL).Add(30_000UL).AddBytes([]);
        Withdrawal throughPortal = TestPortal.Of(0, portal.Rollup.Address, 0) with { Data = unpaid };
        await portal.MatureAsync(throughPortal);

        Assert.Equal("OnlyPortal", (await portal.Rollup.RevertAsync(unpaid)).Name);
        Assert.Equal("WrongTarget", (await portal.ErrorAsync(PortalCalls.Deliver(throughPortal))).Name);
        Assert.Equal("OnlyRollup", (await portal.ErrorAsync(ByName.Portal("recordDeposit", record))).Name);
        Bytes upgrade = ByName.Portal("upgradeTo", new AbiTuple().Add(me).AddBytes([]));
        Assert.Equal("OnlyRollup", (await portal.ErrorAsync(upgrade)).Name);
    }

    /// <summary>The message of a receipt, once the portal's event is seen to say the same.</summary>
    private static (Address From, Address To, ulong Minted, ulong Sent) Read(TestPortal portal, L1Receipt receipt)
    {
        Assert.Equal(2, receipt.Logs.Length);
        (L1Log announced, L1Log inbox) = (receipt.Logs[0], receipt.Logs[1]);
        RollupEvent.DepositQueued queued = Assert.IsType<RollupEvent.DepositQueued>(RollupEvent.Read(inbox));
        InboxMessage message = new(queued.Index, queued.Sender, queued.To, queued.Value, queued.GasLimit, queued.Data);
        byte[] opaque =
        [
            .. new AbiTuple().Add(message.Minted).Add(message.Sent).Encode(),
            .. new AbiTuple().Add(message.GasLimit).Encode().AsSpan(24), 0, .. message.Data.Span,
        ];
        Assert.Equal(portal.Address, announced.Address);
        Assert.Equal(
            new AbiTuple().Add(ContractArtifact.Portal.Topic("TransactionDeposited")).Add(message.Sender)
                .Add(message.To).Add(0UL).Encode(),
            announced.Topics.SelectMany(topic => topic.ToArray()));
        Assert.Equal(new AbiTuple().AddBytes(opaque).Encode(), announced.Data.ToArray());
        return (message.Sender, message.To, (ulong)message.Minted, (ulong)message.Sent);
    }
}
