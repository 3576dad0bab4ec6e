using System.Numerics;
using Cloud.Gateway.Tests.Support;
using Nethereum.Hex.HexTypes;
using Nethereum.RPC.Eth.DTOs;
using Nethereum.Web3;
using Nethereum.Web3.Accounts;

namespace Cloud.Gateway.Tests.Clients;

/// <summary>Nethereum as .NET programs use it, unmodified, against a chain in real time.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class NethereumTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Transactions_follow_each_other_and_what_a_receipt_tells_can_be_read()
    {
        await using TestChain chain = await TestChain.StartAsync(TimeProvider.System);
        using CancellationTokenSource stop = new();
        Task building = chain.RunAsync(stop.Token);
        Account account = new(chain.Users[0], TestChain.ChainId);
        Web3 web3 = new(account, chain.Address.ToString());
        string receiver = chain.User(1).ToString();
        BigInteger before = (await web3.Eth.GetBalance.SendRequestAsync(receiver)).Value;
        for (int i = 0; i < 10; i++)
        {
            TransactionReceipt sent = await web3.Eth.GetEtherTransferService().TransferEtherAndWaitForReceiptAsync(receiver, 0.5m, cancellationToken: Token);
            Assert.Equal(1, sent.Status.Value);
        }

        Assert.Equal(before + (5 * BigInteger.Pow(10, 18)), (await web3.Eth.GetBalance.SendRequestAsync(receiver)).Value);
        string code = $"0x{Convert.ToHexStringLower(Contracts.InitCode(Contracts.Logger))}";
        TransactionReceipt made = await web3.Eth.TransactionManager.SendTransactionAndWaitForReceiptAsync(
            new TransactionInput { From = account.Address, Data = code, Gas = new HexBigInteger(300_000) }, Token);
        Assert.NotEqual("0x", await web3.Eth.GetCode.SendRequestAsync(made.ContractAddress));
        TransactionReceipt called = await web3.Eth.TransactionManager.SendTransactionAndWaitForReceiptAsync(
            new TransactionInput { From = account.Address, To = made.ContractAddress, Gas = new HexBigInteger(100_000) }, Token);
        FilterLog[] logs = await web3.Eth.Filters.GetLogs.SendRequestAsync(new NewFilterInput
        {
            Address = [made.ContractAddress],
            FromBlock = new BlockParameter(called.BlockNumber),
            ToBlock = new BlockParameter(called.BlockNumber),
        });
        Assert.Equal(called.TransactionHash, Assert.Single(logs).TransactionHash);
        Assert.Contains(called.TransactionHash, (await web3.Eth.Blocks.GetBlockWithTransactionsHashesByNumber.SendRequestAsync(called.BlockNumber)).TransactionHashes);
        await stop.CancelAsync();
        await building;
    }
}
