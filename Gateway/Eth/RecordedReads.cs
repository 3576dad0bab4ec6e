using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.State;

namespace Cloud.Gateway.Eth;

/// <summary>Notes what one execution reads. It reads all that it writes. Not thread-safe.</summary>
/// <param name="state">The state before the block.</param>
/// <param name="block">The block.</param>
internal sealed class RecordedReads(IStateReader state, BlockContext block) : IStateReader, IBlockHashes
{
    /// <summary>The accounts with their slots, also those that do not exist.</summary>
    public Dictionary<Address, HashSet<UInt256>> Accounts { get; } = [];

    /// <summary>The hashes of these accounts' code. Another EVM may load code that this one did not need.</summary>
    public HashSet<Hash256> Codes { get; } = [];

    /// <summary>The oldest block whose hash was read, or else the parent.</summary>
    public ulong OldestBlock { get; private set; } = block.Number - 1;

    public bool TryGetAccount(in Address address, out Account account)
    {
        _ = SlotsOf(address);
        bool exists = state.TryGetAccount(in address, out account);
        if (exists && account.CodeHash != Keccak256.OfEmpty)
        {
            Codes.Add(account.CodeHash);
        }

        return exists;
    }

    public UInt256 GetStorage(in Address address, in UInt256 key)
    {
        SlotsOf(address).Add(key);
        return state.GetStorage(in address, in key);
    }

    public bool HasStorage(in Address address) => state.HasStorage(in address);

    public ReadOnlyMemory<byte> GetCode(in Hash256 codeHash) => state.GetCode(in codeHash);

    public Hash256 GetBlockHash(ulong number)
    {
        OldestBlock = Math.Min(OldestBlock, number);
        return block.BlockHashes!.GetBlockHash(number);
    }

    private HashSet<UInt256> SlotsOf(Address address) =>
        Accounts.TryGetValue(address, out HashSet<UInt256>? slots) ? slots : Accounts[address] = [];
}
