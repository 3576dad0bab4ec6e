using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;

namespace Cloud.Deployment.Genesis;

/// <summary>Address, limits and storage layout of the L2's fee vault (contracts/src/FeeVault.sol).</summary>
public static class VaultContract
{
    /// <summary>L2 gas for <see cref="Withdraw"/>. The first one uses about 160,000.</summary>
    public const ulong WithdrawGas = 200_000;

    /// <summary>The least that it withdraws, in wei: 0.01 ETH.</summary>
    public const ulong LeastAmount = 10_000_000_000_000_000;

    /// <summary>Seconds from one withdrawal to the next, at least.</summary>
    internal const ulong Interval = 3600;

    /// <summary>Has the treasury in its low 160 bits, and the time of the next withdrawal above them.</summary>
    internal const ulong HeadSlot = 0;

    /// <summary>Has the number of withdrawals.</summary>
    internal const ulong CountSlot = 1;

    private const ulong GasOnL1 = 50_000;

    /// <summary>Where it is on an L2 that has one.</summary>
    public static Address Address => FeeRules.VaultAddress;

    /// <summary>Sends its balance to the treasury.</summary>
    public static Bytes Withdraw => FeeVaultAbi.Withdraw;

    internal static ContractArtifact Artifact => ContractArtifact.Load("FeeVault");

    /// <summary>The treasury that a rollup's block 0 names.</summary>
    /// <returns>Null for a rollup without a vault, whose base fees are burned.</returns>
    public static Address? TreasuryOf(GenesisConfig genesis)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        return genesis.Accounts.FirstOrDefault(static account => account.Address == Address)?.Storage is { } storage
            && storage.TryGetValue(HeadSlot, out UInt256 head)
                ? ReadHead(head).Treasury
                : null;
    }

    /// <summary>The treasury to which nodes empty the vault.</summary>
    /// <returns>Null also for a rollup with unbacked ETH, whose fees would be paid out of others' deposits.</returns>
    public static Address? PaidTreasuryOf(GenesisConfig genesis) =>
        TreasuryOf(genesis) is { } treasury && genesis.UnbackedEther.IsZero ? treasury : null;

    /// <summary>The vault in block 0.</summary>
    internal static GenesisAccount InGenesis(Address treasury) => new(
        Address,
        UInt256.Zero,
        1,
        Artifact.Code,
        ImmutableDictionary<UInt256, UInt256>.Empty.Add(HeadSlot, UInt256.FromBigEndian(treasury.ToArray())));

    internal static (Address Treasury, ulong NextAt) ReadHead(UInt256 word) =>
        (ContractWord.ToAddress(new Hash256(new AbiTuple().Add(word).Encode())), (ulong)(word >> 160));

    /// <summary>The slot of an element of <c>withdrawals</c>.</summary>
    internal static UInt256 SlotOf(ulong index) =>
        UInt256.FromBigEndian(Keccak256.Hash(new AbiTuple().Add(CountSlot).Encode()).ToArray()) + index;

    /// <summary>The withdrawal that such a slot stands for, and its L2 block.</summary>
    internal static (Withdrawal Withdrawal, ulong Block) ReadSent(UInt256 word, Address treasury) => (
        new Withdrawal((UInt256.One << 240) + word.U2, Address, treasury, new(word.U0, word.U1), GasOnL1, default),
        word.U3);
}
