using Cloud.Deployment.Governance;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Transactions;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Tests.Support;

/// <summary>Steps that bring a test rollup into trouble, and out of it.</summary>
internal static class RollupSteps
{
    /// <summary>What a contract reverts with that lacks a function.</summary>
    public const string NoSuchFunction = "0x";

    public static Bytes Call(string function, AbiTuple arguments) =>
        arguments.EncodeCall(ContractArtifact.Rollup.Selector(function).Span);

    /// <summary>The same parameters with a proof window, and the ring and exit delay that it needs.</summary>
    public static RollupParameters WithProofWindow(this RollupParameters p, uint epochs) => p with
    {
        ProofWindow = epochs,
        RingSize = RollupParameters.MinRingSize(p.EpochSlots, epochs),
        ExitDelay = RollupParameters.MinExitDelay(p.SlotDuration, p.EpochSlots, p.CommitteeLag, epochs),
    };

    /// <summary>A call of the rollup as a change for its governor.</summary>
    public static GovernedChange Change(this TestRollup rollup, Bytes data) =>
        new GovernedChange.Other(rollup.Address, data);

    /// <summary>The name of the error of a call, by default the rich account's; null if it succeeds.</summary>
    public static async Task<string?> ErrorOfAsync(
        this TestRollup rollup, Bytes data, Address? from = null, BlobSidecar? sidecar = null)
    {
        L1Call call = new(rollup.Address, data, from ?? Anvil.Rich, BlobHashes: sidecar?.VersionedHashes ?? []);
        CallOutcome outcome =
            await rollup.Anvil.Client.CallAsync(call, BlockTag.Latest, TestContext.Current.CancellationToken);
        return outcome is CallOutcome.Reverted { Data: var error }
            ? ContractArtifact.Rollup.Explain(error)?.Name ?? $"{error}"
            : null;
    }

    /// <summary>A word of what a view without arguments answers.</summary>
    public static async Task<Hash256> WordAsync(this TestRollup rollup, string function, int word = 0) =>
        new((await rollup.QueryAsync(function)).Span.Slice(word * Hash256.Length, Hash256.Length));

    public static async Task<Address> AddressAsync(this TestRollup rollup, string function) =>
        new((await rollup.WordAsync(function)).ToArray().AsSpan(Hash256.Length - Address.Length));

    public static async Task<bool> IsAsync(this TestRollup rollup, string function, int word = 0) =>
        !(await rollup.WordAsync(function, word)).IsZero;

    /// <summary>The one log of an event of the rollup.</summary>
    public static L1Log LogOf(this L1Receipt receipt, string name) =>
        Assert.Single(receipt.Logs, log => log.Topics[0] == ContractArtifact.Rollup.Topic(name));

    public static Hash256 AsTopic(this Address account) => new(new AbiTuple().Add(account).Encode());

    /// <summary>A key with ether for gas and stakes.</summary>
    public static async Task<byte[]> FundAsync(this Anvil anvil, byte[] key)
    {
        await anvil.AskAsync("anvil_setBalance", Anvil.AddressOf(key).ToString(), "0x56bc75e2d63100000");
        return key;
    }

    public static async Task WaitAsync(this Anvil anvil, ulong seconds) =>
        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + seconds);

    /// <summary>Ends a chain whose end is due, after the notice that its version needs.</summary>
    public static async Task CloseAsync(this TestRollup rollup)
    {
        if (rollup.Contract.CloseNotice is { IsEmpty: false } notice)
        {
            await rollup.SendAsync(notice);
            await rollup.Anvil.AskAsync("anvil_mine", rollup.Parameters.ProvingTime / 12, 0);
            await rollup.Anvil.WaitAsync(2 * rollup.Parameters.ProvingTime);
        }

        await rollup.SendAsync(RollupAbi.Close);
    }

    /// <summary>Executes a change as soon as it is ready.</summary>
    public static async Task<L1Receipt> GovernAsync(this TestRollup rollup, Bytes data)
    {
        Governing owner = await Governing.OfAsync(rollup);
        L1Call execution = await owner.PrepareAsync(rollup.Change(data));
        Assert.Null(await owner.ErrorAsync(execution));
        return await rollup.Anvil.SendAsync(execution.To, execution.Data);
    }

    /// <summary>What a change would revert with if the governor made it now; null if it succeeds.</summary>
    public static Task<string?> GovernorErrorAsync(this TestRollup rollup, Bytes data) =>
        rollup.ErrorOfAsync(data, rollup.Contracts.Addresses[RollupPart.Governor]);

    /// <summary>Proves the checkpoints up to the tip, with two of the three provers.</summary>
    public static async Task ProveTipAsync(this TestRollup rollup) => await rollup.SendAsync(
        rollup.SubmitProof(rollup.TipNumber, rollup.Tip, null, await rollup.ProofAsync(rollup.TipNumber)));

    public static async Task VetoAsync(this TestRollup rollup, int prover, ulong number) => await rollup.SendAsync(
        ByName.Rollup("veto", number), key: await rollup.Anvil.FundAsync(rollup.ProverKeys[prover]));

    /// <summary>The calldata by which a stranger posts a header with its lock, in the usual blob.</summary>
    public static Bytes PostLocked(this TestRollup rollup, CheckpointHeader header) => rollup.ProposeWith(
        header,
        Sidecars.One.VersionedHashes,
        TestRollup.Key("stranger"),
        CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(header.Slot)));

    public static async Task PostLockedAsync(this TestRollup rollup, CheckpointHeader header)
    {
        await rollup.SendAsync(rollup.PostLocked(header), sidecar: Sidecars.One);
        rollup.Remember(header, Sidecars.One);
    }

    /// <summary>Posts the checkpoints of some slots on the tip as one batch.</summary>
    public static Task<L1Receipt> PostBatchAsync(this TestRollup rollup, params ulong[] slots)
    {
        List<LockedBatch.Entry> checkpoints = [];
        foreach (ulong slot in slots)
        {
            checkpoints.Add(new(rollup.Header(slot, checkpoints.Count > 0 ? checkpoints[^1].Header.Hash : null), 0));
        }

        return rollup.ProposeBatchAsync(
            new LockedBatch([.. checkpoints], new LockedBlobs(Sidecars.One.VersionedHashes)), Sidecars.One);
    }

    /// <summary>The calldata that registers a key, with the rich account as its withdrawer.</summary>
    public static Bytes Registration(this TestRollup rollup, byte[] key)
    {
        Hash256 digest = Keccak256.Hash(RollupDigests.Registration(TestRollup.L2ChainId, rollup.Address, Anvil.Rich));
        return RollupCalls.Register(Anvil.Rich, CompactSignature.From(Secp256k1.Sign(key, digest)));
    }
}
