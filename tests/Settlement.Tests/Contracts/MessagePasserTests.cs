using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class MessagePasserTests(Anvil anvil)
{
    private static readonly Address Receiver = Anvil.AddressOf(TestRollup.Key("receiver"));

    [Fact]
    public async Task Its_storage_is_what_the_messages_alone_give()
    {
        await StartAsync();
        List<Withdrawal> made = [];
        for (int i = 0; i < 20; i++)
        {
            // A plain transfer withdraws to the sender's own account.
            Bytes data = i == 3 ? default : Withdrawal.Initiate(Receiver, (ulong)(50_000 + i), new byte[i]);
            L1Receipt receipt = await anvil.SendAsync(Withdrawal.MessagePasser, data, (ulong)i);
            Withdrawal withdrawal = Assert.IsType<Withdrawal>(Withdrawal.Read(Assert.Single(receipt.Logs)));
            Assert.Equal((i == 3 ? Anvil.Rich : Receiver, (UInt256)(ulong)i, (UInt256.One << 240) + (ulong)i), (withdrawal.Target, withdrawal.Value, withdrawal.Nonce));
            made.Add(withdrawal);
            if (i is 0 or 1 or 19)
            {
                JsonElement proof = await anvil.AskAsync("eth_getProof", Withdrawal.MessagePasser.ToString(), new JsonArray(), "latest");
                Assert.Equal(proof.GetProperty("storageHash").GetString(), new PassedMessages([.. made.Select(each => each.Hash)]).Root.ToString());
            }
        }
    }

    [Fact]
    public async Task What_L1_could_not_deliver_is_refused()
    {
        await StartAsync();
        Assert.Equal("DataTooLong(length: 65537, maximum: 65536)", await ErrorAsync(Withdrawal.Initiate(Receiver, 50_000, new byte[65_537])));
        Assert.Equal("GasLimitTooHigh(gasLimit: 10000001, maximum: 10000000)", await ErrorAsync(Withdrawal.Initiate(Receiver, 10_000_001, [])));
    }

    private async Task StartAsync() =>
        await anvil.AskAsync("anvil_setCode", Withdrawal.MessagePasser.ToString(), ContractArtifact.MessagePasser.Code.ToString());

    private async Task<string> ErrorAsync(Bytes data)
    {
        CallOutcome outcome = await anvil.Client.CallAsync(new L1Call(Withdrawal.MessagePasser, data), BlockTag.Latest, TestContext.Current.CancellationToken);
        return ContractArtifact.MessagePasser.Explain(Assert.IsType<CallOutcome.Reverted>(outcome).Data)!.ToString();
    }
}
