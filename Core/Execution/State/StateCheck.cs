using Cloud.Ethereum.Crypto;
using Cloud.Execution.State.Tries;

namespace Cloud.Execution.State;

/// <summary>Compares all leaves, upper branches and code of a state's head with its root.</summary>
internal static class StateCheck
{
    /// <exception cref="StateCorruptException">Something does not fit.</exception>
    public static void Run(DiskState disk)
    {
        using DiskSnapshot snapshot = new(disk) { UsesCache = false };
        HashSet<Hash256> codes = [Keccak256.OfEmpty];
        Trie accounts = new(snapshot, default);

        // Reading a node compares it with its parent's reference.
        long strays = snapshot.CountLeaves()
            - accounts.LeavesOf(accounts.RootOf(snapshot.Extent.Head.StateRoot)).Sum(one => 1 + CountSlots(one));
        if (strays != 0)
        {
            throw new StateCorruptException($"The state has {strays} records that its root does not cover.");
        }

        long CountSlots(Leaf account)
        {
            ((_, _, Hash256 code), Hash256 root) = AccountRecord.FromStored(account.Value.Span);
            if (codes.Add(code) && Keccak256.Hash(disk.GetCode(in code)) != code)
            {
                throw new StateCorruptException($"The code {code} does not match its hash.");
            }

            Trie storage = new(snapshot, account.Key);
            return storage.LeavesOf(storage.RootOf(in root)).LongCount();
        }
    }
}
