using Cloud.Bench.Execution;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.L1.Abi;
using Cloud.Load.Age;
using Cloud.Testing;

namespace Cloud.Bench.Realistic;

/// <summary>Two tokens with a Uniswap V2 pool, their holders, and what those send.</summary>
internal sealed class Market
{
    /// <summary>An account, a balance of each token, and the router's allowance for the token that it sells.</summary>
    internal const int EntriesOfHolder = 4;

    /// <summary>The state comes in parts, by the first byte of the hashed keys, so each page is written once.</summary>
    internal const int Parts = 256;

    /// <summary>One of so many transactions is a swap, and the others are token transfers.</summary>
    internal const int SwapEvery = 5;

    // The places of the mappings in UniswapV2ERC20.
    private const ulong BalancesSlot = 1;
    private const ulong AllowancesSlot = 2;

    private static readonly UInt256 Funds = UInt256.Parse("1000000000000000000000");
    private static readonly byte[] Transfer = Keccak256.Hash("transfer(address,uint256)"u8).ToArray()[..4];

    private readonly UniswapWorkload _uniswap = UniswapWorkload.TryLoad()
        ?? throw new GoalMissedException("Uniswap is not installed: run npm ci in bench/uniswap.");

    private readonly StateChanges _contracts;
    private readonly Address[] _holders;
    private byte[]? _partOfEntry;

    internal Market(Address[] holders)
    {
        using BlockExecution execution = new();
        BlockContext block = new()
        {
            ChainId = ChainId, Number = 1, Timestamp = 1, GasLimit = uint.MaxValue, BaseFee = 0, Coinbase = default,
        };
        _contracts = _uniswap.SetUp(execution, block);
        _holders = holders;
    }

    internal static ulong ChainId => ChainMaker.Plan.ChainId;

    internal int Holders => _holders.Length;

    internal static Address[] DeriveHolders(int count, CancellationToken token)
    {
        Address[] holders = new Address[count];
        ParallelOptions options = new() { CancellationToken = token };
        Parallel.For(0, count, options, holder => holders[holder] = new Traffic.LoadAccount(KeyOf(holder)).Address);
        return holders;
    }

    internal TestAccount AccountOf(int holder) => new(_holders[holder], Hex.Encode(KeyOf(holder)));

    /// <summary>A part of the state. The first has the contracts too.</summary>
    internal StateChanges Part(int part)
    {
        StateChanges changes = new();
        if (part == 0)
        {
            changes.Append(_contracts);
        }

        _partOfEntry ??= FindParts();
        for (int entry = -1; (entry = Array.IndexOf(_partOfEntry, (byte)part, entry + 1)) >= 0;)
        {
            (Address owner, Hash256? slot, UInt256 value) = EntryAt(entry);
            AccountChange change = changes.For(in owner);
            change.After = slot is null ? new Account(0, value, Keccak256.OfEmpty) : _contracts.Accounts[owner].After;
            if (slot is { } key)
            {
                (change.Storage ??= [])[UInt256.FromBigEndian(key.ToArray())] = value;
            }
        }

        return changes;
    }

    /// <summary>A holder's swap, or its transfer to a random holder. Thread-safe.</summary>
    internal Transaction Sign(int holder, ulong nonce)
    {
        bool isSwap = ((ulong)holder + nonce) % SwapEvery == 0;
        ulong amount = (ulong)Random.Shared.NextInt64(1_000_000, 1_000_000_000_000_000);
        return new TransactionFields
        {
            Type = TransactionType.DynamicFee,
            ChainId = ChainId,
            Nonce = nonce,
            MaxFeePerGas = 100_000_000_000,
            MaxPriorityFeePerGas = 1_000_000,
            GasLimit = isSwap ? 200_000UL : 60_000UL,
            To = isSwap ? _uniswap.Router : _uniswap.TokenOf(Random.Shared.Next()),
            Data = isSwap
                ? UniswapWorkload.Swap(_uniswap.TokenOf(holder), _uniswap.TokenOf(holder + 1), amount, _holders[holder])
                : new AbiTuple().Add(_holders[Random.Shared.Next(Holders)]).Add(amount).EncodeCall(Transfer),
        }.Sign(KeyOf(holder));
    }

    private static byte[] KeyOf(int holder) => Keccak256.Hash(BitConverter.GetBytes(holder)).ToArray();

    private static Hash256 SlotOf(AbiTuple keyAndMapping) => Keccak256.Hash(keyAndMapping.Encode());

    private byte[] FindParts()
    {
        byte[] parts = new byte[Holders * EntriesOfHolder];
        Parallel.For(0, parts.Length, entry =>
        {
            (Address owner, Hash256? slot, _) = EntryAt(entry);
            parts[entry] = Keccak256.Hash(slot?.ToArray() ?? owner.ToArray()).ToArray()[0];
        });
        return parts;
    }

    private (Address Owner, Hash256? Slot, UInt256 Value) EntryAt(int entry)
    {
        (int holder, int kind) = Math.DivRem(entry, EntriesOfHolder);
        AbiTuple key = new AbiTuple().Add(_holders[holder]);
        return kind switch
        {
            0 => (_holders[holder], null, Funds),
            1 or 2 => (_uniswap.TokenOf(kind), SlotOf(key.Add(BalancesSlot)), Funds),
            _ => (
                _uniswap.TokenOf(holder),
                SlotOf(new AbiTuple().Add(_uniswap.Router).Add(SlotOf(key.Add(AllowancesSlot)))),
                UInt256.MaxValue),
        };
    }
}
