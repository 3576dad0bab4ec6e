using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;

namespace Cloud.Execution.Evm.Journal;

/// <content>Reads between two transactions.</content>
public sealed partial class JournaledState
{
    /// <summary>A number that rises with each transaction since the state was opened, from 0.</summary>
    internal int Mark => _transaction - 1;

    /// <summary>The state after the committed transactions. It follows later ones, and is not thread-safe.</summary>
    internal IStateReader Reader => field ??= new CommittedReader(this);

    /// <summary>Whether a transaction after a <see cref="Mark"/> has written to an account's storage.</summary>
    internal bool IsStoredSince(in Address address, int mark) => GetAccount(in address).StoredTransaction > mark;

    private sealed class CommittedReader(JournaledState state) : IStateReader
    {
        public bool TryGetAccount(in Address address, out Account account)
        {
            JournaledAccount found = state.GetAccount(in address);
            account = found.Exists ? new Account(found.Nonce, found.Balance, found.CodeHash) : default;
            return found.Exists;
        }

        public UInt256 GetStorage(in Address address, in UInt256 key)
        {
            JournaledAccount account = state.GetAccount(in address);
            int index = account.Slots.Find(key);
            return index >= 0 ? account.Slots[index].Current
                : account.IsStorageFresh ? default
                : state._parent.GetStorage(in address, in key);
        }

        // As in IsOccupied: an account that got storage in this block has a nonce, which decides first.
        public bool HasStorage(in Address address) =>
            !state.GetAccount(in address).IsStorageFresh && state._parent.HasStorage(in address);

        public ReadOnlyMemory<byte> GetCode(in Hash256 codeHash) =>
            state._createdCode.TryGetValue(codeHash, out ReadOnlyMemory<byte> code)
                ? code
                : state._parent.GetCode(in codeHash);
    }
}
