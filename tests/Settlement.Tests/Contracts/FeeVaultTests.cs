using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class FeeVaultTests(Anvil anvil)
{
    private const ulong Least = VaultContract.LeastAmount;

    private static readonly Address Treasury = Anvil.AddressOf(TestRollup.Key("treasury"));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Anyone_sends_all_of_it_to_the_treasury_but_no_dust_and_once_an_hour()
    {
        GenesisAccount vault = VaultContract.InGenesis(Treasury);
        await anvil.AskAsync("anvil_setCode", $"{Withdrawal.MessagePasser}", $"{ContractArtifact.MessagePasser.Code}");
        await anvil.AskAsync("anvil_setCode", $"{vault.Address}", $"{vault.Code}");
        string head = Hex.Encode(new AbiTuple().Add(vault.Storage![0UL]).Encode());
        await anvil.AskAsync("anvil_setStorageAt", $"{vault.Address}", "0x0", head);

        await anvil.SendAsync(vault.Address, default, Least - 1);
        Assert.Equal($"BelowLeastAmount(balance: {Least - 1}, least: {Least})", await ErrorAsync());
        await anvil.SendAsync(vault.Address, default, 5UL);
        await WithdrawAsync(0, Least + 4);

        ulong nextAt = (await anvil.HeadAsync()).Timestamp + VaultContract.Interval;
        Assert.Equal((Treasury, nextAt), VaultContract.ReadHead(await SlotAsync(VaultContract.HeadSlot)));
        await anvil.SendAsync(vault.Address, default, Least);
        Assert.Equal($"WithdrawalTooSoon(earliest: {nextAt})", await ErrorAsync());

        // Another withdrawal in between, so that the message's nonce is not the vault's index.
        await anvil.SendAsync(Withdrawal.MessagePasser, default, 1UL);
        await anvil.GoToAsync(nextAt);
        await WithdrawAsync(1, Least);
    }

    private async Task WithdrawAsync(ulong index, ulong value)
    {
        L1Receipt receipt =
            await anvil.SendAsync(VaultContract.Address, VaultContract.Withdraw, gas: VaultContract.WithdrawGas);
        Withdrawal sent = receipt.Logs.Select(Withdrawal.Read).OfType<Withdrawal>().Single();
        Assert.Equal((Treasury, (UInt256)value), (sent.Target, sent.Value));
        Assert.True((await anvil.Client.GetBalanceAsync(sent.Sender, BlockTag.Latest, Cancel)).IsZero);

        // What nodes read from storage is the withdrawal that the message passer has recorded.
        (Withdrawal read, ulong block) = VaultContract.ReadSent(await SlotAsync(VaultContract.SlotOf(index)), Treasury);
        Assert.Equal((sent.Hash, receipt.BlockNumber), (read.Hash, block));
        Assert.Equal((UInt256)(index + 1), await SlotAsync(VaultContract.CountSlot));
    }

    private async Task<UInt256> SlotAsync(UInt256 slot) =>
        await new RpcL2Reader(anvil.Rpc).GetStorageAsync(VaultContract.Address, slot, Cancel);

    private async Task<string> ErrorAsync()
    {
        L1Call call = new(VaultContract.Address, VaultContract.Withdraw);
        CallOutcome outcome = await anvil.Client.CallAsync(call, BlockTag.Latest, Cancel);
        return $"{VaultContract.Artifact.Explain(Assert.IsType<CallOutcome.Reverted>(outcome).Data)}";
    }
}
