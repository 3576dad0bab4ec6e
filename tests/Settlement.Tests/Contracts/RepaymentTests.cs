using Cloud.Deployment.Fees;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Vault;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>A rollup with five validators and three provers: their shares are 10 % and 5 % each.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RepaymentTests(Anvil anvil)
{
    private const ulong Ether = 1_000_000_000_000_000_000;

    private readonly Address _key = Anvil.AddressOf(NewKey());
    private readonly Address _owner = Anvil.AddressOf(NewKey());
    private TestRollup _rollup = null!;
    private Address _treasury;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Address Validator => Anvil.AddressOf(_rollup.ValidatorKeys[0]);

    [Fact]
    public async Task A_prover_that_only_approves_gets_its_cost_and_an_idle_one_nothing()
    {
        await StartAsync();
        Address[] provers = [.. _rollup.ProverKeys.Select(static key => Anvil.AddressOf(key))];
        await SetBalanceAsync(provers[0], Ether);
        Assert.Equal(2, await KeepAsync(_treasury, payee: provers[2]));
        Bytes approval = new AbiTuple().Add(Hash256.Zero)
            .EncodeCall(ContractArtifact.AttestedVerifier.Selector("approve").Span);
        Assert.True((await anvil.SendAsync(_rollup.ProverKeys[0], _rollup.Parameters.Verifier, approval, gas: 99_000))
            .Succeeded);
        ulong cost = Ether - await BalanceAsync(provers[0]);
        Assert.Equal(0, await KeepAsync(_treasury, provers[2]));

        await SendAsync(default, 10 * Ether);
        Assert.Equal(2, await KeepAsync(_treasury, provers[2]));
        await SendAsync(TreasuryCalls.Distribute);
        Assert.Equal((Ether, (10 * Ether) - cost), (await BalanceAsync(provers[0]), await BalanceAsync(_owner)));

        // Like the treasury of an earlier release, this contract reverts for the unknown function.
        Assert.Equal(0, await KeepAsync(_rollup.Parameters.Verifier, default));
    }

    [Fact]
    public async Task A_member_that_empties_its_key_gets_only_its_share_of_later_income_until_its_stake_is_free()
    {
        await StartAsync();
        await SendAsync(default, 5000);
        await SetBalanceAsync(_key, Ether);
        await SendAsync(Enrolment(0, _key));
        await SetBalanceAsync(_key, 0);
        Assert.Equal(0UL, await RepayAsync());

        // Neither the owner nor another enrolment takes the share away.
        await SendAsync(default, 1000);
        await SendAsync(TreasuryCalls.Distribute);
        await SendAsync(Enrolment(1, _key, _key));
        Assert.Equal((100UL, 100UL, 5900UL), (await RepayAsync(), await RepayAsync(), await BalanceAsync(_owner)));

        await _rollup.SendAsync(RollupAbi.RequestExit(Validator));
        await _rollup.SetUpAtAsync(8);
        await _rollup.GoToSlotAsync(1000);
        await SendAsync(default, 1000);
        Assert.Equal(225UL, await RepayAsync());
        Assert.Equal("NotAWorker", await ErrorAsync(TreasuryAbi.Repay(Validator)));
        Assert.Equal("NotAWorker", await ErrorAsync(Enrolment(2, _key)));
    }

    [Fact]
    public async Task A_key_that_claims_for_itself_is_not_repaid_for_unused_gas()
    {
        await StartAsync();
        byte[] key = NewKey();
        Address own = Anvil.AddressOf(key);
        await SetBalanceAsync(own, Ether);
        await SendAsync(Enrolment(0, own));
        await SetBalanceAsync(own, Ether / 2);
        await SendAsync(default, 10 * Ether);

        Assert.True((await anvil.SendAsync(key, _treasury, TreasuryAbi.Repay(Validator), gas: 5_000_000)).Succeeded);
        Assert.InRange(await BalanceAsync(own), Ether - (Ether / 1000), Ether);
    }

    [Fact]
    public async Task Strangers_replays_and_bad_keys_are_refused_by_name()
    {
        await StartAsync();
        Bytes prover = TreasuryAbi.EnrolProver(Anvil.AddressOf(_rollup.ProverKeys[0]));
        await SendAsync(prover);
        await SendAsync(Enrolment(0, _key));
        Assert.Equal("AlreadyEnrolled", await ErrorAsync(prover));
        Assert.Equal("NotAWorker", await ErrorAsync(TreasuryAbi.EnrolProver(_key)));
        Assert.Equal("BadSignature", await ErrorAsync(Enrolment(0, _key)));
        foreach (Address[] keys in (Address[][])[[], [_treasury], [_key, _key, _key, _key]])
        {
            Assert.Equal("BadParameter", await ErrorAsync(Enrolment(1, keys)));
        }
    }

    [Fact]
    public async Task A_member_enrols_again_after_a_reorganisation_but_not_after_another_holder_of_its_key()
    {
        await StartAsync();
        await SendAsync(Enrolment(0, _owner));
        IL1Signer validator = Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(_rollup.ValidatorKeys[0])).Signer;
        RepaymentKeeper keeper = await NewKeeperAsync(_treasury);
        string before = $"{await anvil.AskAsync("evm_snapshot")}";
        Assert.IsType<ContractCallOutcome.Mined>(await Assert.Single(await PlanAsync()).SendAsync(Cancel));
        await anvil.AskAsync("evm_revert", before);
        Assert.IsType<ContractCallOutcome.Mined>(await Assert.Single(await PlanAsync()).SendAsync(Cancel));
        Assert.Empty(keeper.Shared);

        await SendAsync(Enrolment(2, _owner));
        Assert.Empty(await PlanAsync());
        Assert.Equal(Validator, Assert.Single(keeper.Shared));

        async Task<RepaymentKeeper.Step[]> PlanAsync() =>
            await keeper.PlanForOwnAsync([validator], [_key], await anvil.HeadAsync(), Cancel);
    }

    private static byte[] NewKey() => TestRollup.Key($"{Guid.NewGuid()}");

    private async Task StartAsync()
    {
        _rollup = await TestRollup.StartAsync(anvil, validators: 5);
        _treasury = (await anvil.SendAsync(null, TreasuryCalls.Creation(_rollup.Address, _owner, FeeTerms.Default, [])))
            .ContractAddress!.Value;
    }

    private async Task<RepaymentKeeper> NewKeeperAsync(Address treasury)
    {
        IL1Signer key = Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(NewKey())).Signer;
        await SetBalanceAsync(key.Address, Ether);
        TimeSpan poll = TimeSpan.FromMilliseconds(10);
        L1Sender sender = new(anvil.Client, key, Anvil.ChainId, TimeSpan.FromMinutes(1), poll, TimeProvider.System);
        return new RepaymentKeeper(sender, Anvil.ChainId, treasury);
    }

    /// <summary>Takes the founder's steps, and counts them.</summary>
    private async Task<int> KeepAsync(Address treasury, Address payee)
    {
        RepaymentKeeper.Step[] steps = await (await NewKeeperAsync(treasury))
            .PlanForAllAsync([payee], await anvil.HeadAsync(), Cancel);
        foreach (RepaymentKeeper.Step step in steps)
        {
            Assert.IsType<ContractCallOutcome.Mined>(await step.SendAsync(Cancel));
        }

        return steps.Length;
    }

    private Bytes Enrolment(ulong nonce, params Address[] keys)
    {
        byte[] message = RollupDigests.Enrolment(Anvil.ChainId, _treasury, RepaymentCalls.HashOf(keys), nonce);
        Signature signature = Secp256k1.Sign(_rollup.ValidatorKeys[0], Keccak256.Hash(message));
        return RepaymentCalls.EnrolValidator(Validator, keys, CompactSignature.From(signature));
    }

    /// <summary>The key's balance afterwards.</summary>
    private async Task<ulong> RepayAsync()
    {
        await SendAsync(TreasuryAbi.Repay(Validator));
        return await BalanceAsync(_key);
    }

    private async Task SendAsync(Bytes data, ulong wei = 0) =>
        Assert.True((await anvil.SendAsync(_treasury, data, wei)).Succeeded);

    private async Task<string?> ErrorAsync(Bytes data) =>
        await anvil.Client.CallAsync(new L1Call(_treasury, data), BlockTag.Latest, Cancel)
            is CallOutcome.Reverted reverted ? TreasuryCalls.Artifact.Explain(reverted.Data)?.Name : null;

    private async Task<ulong> BalanceAsync(Address account) =>
        (ulong)await anvil.Client.GetBalanceAsync(account, BlockTag.Latest, Cancel);

    private async Task SetBalanceAsync(Address account, ulong wei) =>
        await anvil.AskAsync("anvil_setBalance", $"{account}", ((UInt256)wei).ToQuantity());
}
