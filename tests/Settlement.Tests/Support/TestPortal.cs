using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Tests.Support;

/// <summary>A rollup's portal with 1,000 wei, and proven states that hold whatever withdrawals a test names.</summary>
internal sealed class TestPortal(TestRollup rollup, Address address)
{
    public const uint Delay = 600;
    public const uint Challenge = 5_000;
    public const uint Pause = 8_000;
    public const uint CloseDelay = 20_000;

    private ulong _slot;

    public TestRollup Rollup => rollup;

    public Address Address => address;

    private Anvil Anvil => rollup.Anvil;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The rich account is the guardian, and the sender of all withdrawals.</summary>
    public static async Task<TestPortal> StartAsync(Anvil anvil, int version = TestRollup.Newest)
    {
        TestRollup rollup = await TestRollup.StartAsync(
            anvil,
            committee: 1,
            change: p => p with
            {
                WithdrawalDelay = Delay,
                ChallengePeriod = Challenge,
                CloseDelay = CloseDelay,
                Guardian = Anvil.Rich,
                MaxPause = Pause,
            },
            version: version);
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []), 1_000UL);
        Address? portal = await WithdrawalGuide.FindPortalAsync(anvil.Client, rollup.Address, Cancel);
        return new TestPortal(rollup, portal!.Value);
    }

    public static Withdrawal Of(ulong place, Address target, ulong value) =>
        new((UInt256.One << 240) + place, Anvil.Rich, target, value, 50_000, default);

    /// <summary>An account with a code, at an address that no other test of the chain has.</summary>
    public async Task<Address> AccountAsync(string name, string code = "0x")
    {
        Address account = Anvil.AddressOf(TestRollup.Key($"{name} of {address}"));
        await Anvil.AskAsync("anvil_setCode", account.ToString(), code);
        return account;
    }

    /// <summary>Posts a state in the next slot and proves it. The rich account has 400 wei in it.</summary>
    public async Task<State> ProveStateAsync(ulong block, params Withdrawal[] withdrawals)
    {
        PassedMessages messages = new([.. withdrawals.Select(withdrawal => withdrawal.Hash)]);
        StateTree tree = new(
            (Withdrawal.MessagePasser, 500, messages.Root), (Anvil.Rich, 400, Keccak256.OfEmptyRlpString));
        await rollup.GoToSlotAsync(_slot);
        Hash256 inHash = new((await rollup.QueryAsync("inHashOf", 1)).Span);
        CheckpointHeader plain = rollup.Header(_slot++);
        CheckpointHeader header = new(
            plain.Slot, plain.Parent, block, 1, plain.ChunksHash, plain.BlockHash, tree.Root, inHash, plain.OutHash,
            plain.Timestamp, plain.FeeRecipient, plain.GasUsed);
        await rollup.ProposeAsync(header, Sidecars.One, 1);
        ulong number = rollup.TipNumber;
        await rollup.SendAsync(rollup.SubmitProof(number, rollup.Tip, null, await rollup.ProofAsync(number)));
        return new State(number, rollup.Tip, header, tree, messages);
    }

    /// <summary>Lets so many slots pass without a checkpoint.</summary>
    public void Skip(ulong slots) => _slot += slots;

    public async Task RevokeAsync(ulong kept) => _slot = await rollup.RevokeAsync(kept) + 1;

    /// <summary>Proves withdrawals against a new state, and lets their delay and its challenge period pass.</summary>
    public async Task MatureAsync(params Withdrawal[] withdrawals)
    {
        State state = await ProveStateAsync(10, withdrawals);
        await SendAsync(state.Propose());
        foreach (Withdrawal withdrawal in withdrawals)
        {
            await SendAsync(state.Prove(withdrawal, 0));
        }

        await WaitAsync(Challenge);
    }

    /// <summary>Sends a call of the rollup as a verifier.</summary>
    public async Task AsVerifierAsync(Bytes data)
    {
        byte[] key = rollup.ProverKeys[2];
        await Anvil.AskAsync("anvil_setBalance", Anvil.AddressOf(key).ToString(), "0x56bc75e2d63100000");
        await rollup.SendAsync(data, key: key);
    }

    public async Task WaitAsync(ulong seconds) => await Anvil.GoToAsync((await Anvil.HeadAsync()).Timestamp + seconds);

    public async Task<UInt256> BalanceAsync(Address account) =>
        await Anvil.Client.GetBalanceAsync(account, BlockTag.Latest, Cancel);

    public async Task<WithdrawalStage> StageAsync(Withdrawal withdrawal, ulong block) =>
        await new PortalReader(Anvil.Client, address).FindStageAsync(withdrawal.Hash, block, Cancel);

    /// <summary>A word of what a view answers.</summary>
    public async Task<UInt256> ReadAsync(string function, AbiTuple? arguments = null, int word = 0) =>
        UInt256.FromBigEndian(
            (await Anvil.CallAsync(new L1Call(address, ByName.Portal(function, arguments)))).Span
                .Slice(word * 32, 32));

    public async Task<L1Receipt> SendAsync(Bytes data, UInt256 value = default)
    {
        L1Receipt receipt = await Anvil.SendAsync(address, data, value);
        Assert.True(receipt.Succeeded, receipt.Succeeded ? "" : (await ErrorAsync(data)).ToString());
        return receipt;
    }

    /// <summary>The error of the portal, or of the rollup behind it.</summary>
    public async Task<ContractError> ErrorAsync(Bytes data, Address? through = null)
    {
        L1Call call = new(through ?? address, data, Anvil.Rich);
        CallOutcome outcome = await Anvil.Client.CallAsync(call, BlockTag.Latest, Cancel);
        Bytes error = Assert.IsType<CallOutcome.Reverted>(outcome).Data;
        return ContractArtifact.Portal.Explain(error) ?? ContractArtifact.Rollup.Explain(error)
            ?? throw new InvalidOperationException($"no known error: {error}");
    }

    /// <summary>A proven checkpoint of one block.</summary>
    internal sealed record State(
        ulong Number, CheckpointRecord Record, CheckpointHeader Header, StateTree Tree, PassedMessages Messages)
    {
        public Bytes Propose() =>
            PortalCalls.ProposeOutput(Number, Record, Header, Tree.Prove(Withdrawal.MessagePasser));

        public Bytes Prove(Withdrawal withdrawal, ulong output) => PortalCalls.Prove(
            withdrawal,
            new WithdrawalOutput(output, Header.FirstBlock, Tree.Root, Messages.Root, Header.BlockHash),
            Messages.Prove(withdrawal.Hash)!.Value);

        public Bytes Claim(Address to) => PortalCalls.ClaimBalance(to, Record, Header, Tree.Prove(Anvil.Rich));
    }
}
