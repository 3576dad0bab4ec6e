using Cloud.Bridge.Tokens;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.L1.JsonRpc;
using Cloud.Tests;

namespace Cloud.Testing.Tests;

/// <summary>What tools find on a chain that nobody has used yet.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class NewChainTests
{
    [Fact]
    public async Task Block_0_has_the_predeploys_and_the_local_L1_has_two_of_them_and_funded_accounts()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        GenesisAccount ownWeth = new(Address.Parse("0x4200000000000000000000000000000000000006"), 0, 1, new byte[1]);
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new PreconfCloudOptions { Plan = Realistic.Plan with { Accounts = [ownWeth] } }, cancel);

        IStateReader state = cloud.Replica.View.FindState(0UL)!;
        foreach (GenesisAccount wanted in Predeploys.Create(cloud.ChainId))
        {
            Assert.True(state.TryGetAccount(wanted.Address, out Account account));
            Bytes code = wanted.Address == ownWeth.Address ? ownWeth.Code : wanted.Code;
            Assert.Equal(code.ToArray(), state.GetCode(account.CodeHash).ToArray());
            if (wanted.Address == TokenBridge.Deployer || wanted.Address == Predeploys.Multicall3.Address)
            {
                Assert.Equal(
                    code, await cloud.L1Client.GetCodeAsync(wanted.Address, BlockTag.Latest, cancel));
            }
        }

        Assert.All(ReservedAddresses.All, address => Assert.False(ReservedAddresses.IsVacant(state, in address)));
        Assert.Equal(10, cloud.Accounts.Length);
        foreach (TestAccount account in cloud.Accounts)
        {
            UInt256 wei = await cloud.L1Client.GetBalanceAsync(account.Address, BlockTag.Latest, cancel);
            Assert.True(wei >= UInt256.Parse("10000000000000000000000"), $"{account.Address} has {wei} wei");
        }
    }
}
