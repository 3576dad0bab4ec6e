using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.Proving;

namespace Cloud.Settlement.Tests.Support;

/// <summary>A verifier on anvil, with the keys of its provers.</summary>
internal sealed class TestProvers(Anvil anvil, Address verifier, byte[][] keys)
{
    public Address Verifier => verifier;

    public static TestProvers Of(TestRollup rollup) => new(rollup.Anvil, rollup.Parameters.Verifier, rollup.ProverKeys);

    public static async Task<TestProvers> DeployAsync(
        Anvil anvil, string name, int count = 3, ulong threshold = 2, (ulong Count, ulong Threshold) second = default)
    {
        byte[][] keys = [.. Enumerable.Range(0, count).Select(place => TestRollup.Key($"{name} {place}"))];
        AbiTuple addresses = new();
        foreach (byte[] key in keys)
        {
            addresses.Add(Anvil.AddressOf(key));
        }

        byte[] arguments =
            new AbiTuple().AddArray(addresses).Add(threshold).Add(second.Count).Add(second.Threshold).Encode();
        L1Receipt receipt =
            await anvil.SendAsync(null, (byte[])[.. ContractArtifact.AttestedVerifier.CreationCode.Span, .. arguments]);
        return new TestProvers(anvil, receipt.ContractAddress!.Value, keys);
    }

    /// <summary>The usual three provers, of whom the last two run the second implementation.</summary>
    public static async Task<Address> DeployGroupedAsync(Anvil anvil) =>
        (await DeployAsync(anvil, "prover", second: (2, 1))).Verifier;

    /// <summary>The signatures of the first so many provers.</summary>
    public byte[] Sign(Hash256 statement, int signers) => SignAt(statement, Enumerable.Range(0, signers));

    /// <summary>The signatures of the provers at some places.</summary>
    public byte[] SignAt(Hash256 statement, IEnumerable<int> places)
    {
        Hash256 digest = Keccak256.Hash(RollupDigests.EpochProof(Anvil.ChainId, verifier, statement));
        return EpochStatement.Proof(
            places.ToImmutableSortedDictionary(place => place, place => Secp256k1.Sign(keys[place], digest))).ToArray();
    }

    /// <summary>The calldata of their proof up to a rollup's tip.</summary>
    public async Task<Bytes> ProofAsync(TestRollup rollup, int signers = 2)
    {
        Hash256 statement = new((await rollup.QueryAsync("proofStatement", rollup.TipNumber)).Span);
        return rollup.SubmitProof(rollup.TipNumber, rollup.Tip, null, Sign(statement, signers));
    }

    /// <summary>The calldata of their verdict as the standby, on the proof that ends with a checkpoint.</summary>
    public Bytes Verdict(TestRollup rollup, ulong number, bool isTrue, int signers = 2)
    {
        Hash256 statement = DropStatement.HashOf(
            isTrue ? "uphold"u8 : "refute"u8, Anvil.ChainId, rollup.Address, number, rollup.Records[(int)number]);
        return RollupAbi.JudgeProof(number, isTrue, Sign(statement, signers));
    }

    /// <summary>The provers at some places approve the drop of a checkpoint.</summary>
    public async Task ObjectAsync(TestRollup rollup, ulong number, params int[] places)
    {
        Hash256 statement = new((await rollup.QueryAsync("dropStatement", number)).Span);
        Bytes approval =
            new AbiTuple().Add(statement).EncodeCall(ContractArtifact.AttestedVerifier.Selector("approve").Span);
        foreach (int place in places)
        {
            Assert.True((await anvil.SendAsync(await anvil.FundAsync(keys[place]), verifier, approval)).Succeeded);
        }
    }
}
