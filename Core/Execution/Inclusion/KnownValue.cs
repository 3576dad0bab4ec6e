using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.State;

namespace Cloud.Execution.Inclusion;

/// <summary>A value that the state must have right before a transaction runs (ERC-7796).</summary>
/// <param name="Address">The account.</param>
/// <param name="Part">Which part of it.</param>
/// <param name="Value">The value; a hash counts as a big-endian number.</param>
/// <param name="Slot">The key, for <see cref="KnownPart.Slot"/>.</param>
public readonly record struct KnownValue(Address Address, KnownPart Part, UInt256 Value, UInt256 Slot = default)
{
    /// <summary>Says how a state differs; null if it has the value.</summary>
    internal string? FindMismatch(IStateReader state)
    {
        if (Part == KnownPart.StorageRoot)
        {
            // Clients give zero as the root of an account that does not exist.
            Hash256 root = Value.IsZero ? Keccak256.OfEmptyRlpString : Words.ToHash(Value);
            return state.FindStorageRoot(Address) == root ? null : $"the storage root of {Address} is not {root}";
        }

        if (Part == KnownPart.Slot)
        {
            UInt256 stored = state.GetStorage(Address, Slot);
            return stored == Value
                ? null
                : $"slot {Words.ToHash(Slot)} of {Address} is {Words.ToHash(stored)}, not {Words.ToHash(Value)}";
        }

        Hash256 code = state.TryGetAccount(Address, out Account account) ? account.CodeHash : Keccak256.OfEmpty;
        return Part switch
        {
            KnownPart.Balance when account.Balance != Value =>
                $"the balance of {Address} is {account.Balance}, not {Value}",
            KnownPart.Nonce when account.Nonce != Value => $"the nonce of {Address} is {account.Nonce}, not {Value}",
            KnownPart.CodeHash when Words.Of(code) != Value => $"{Address} has other code",
            _ => null,
        };
    }
}
