using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>What a finished trace is about.</summary>
/// <param name="Included">How the transaction or call ended.</param>
/// <param name="GasLimit">Its gas limit.</param>
/// <param name="Before">The state before it.</param>
/// <param name="Changes">What it changed.</param>
/// <param name="FeeRecipient">Who got the tip.</param>
/// <param name="Rules">The rules that it ran by.</param>
/// <param name="Block">The block that it is in; null for a call.</param>
/// <param name="Index">Its place there.</param>
internal sealed record TraceSubject(
    TransactionResult.Included Included, ulong GasLimit, IStateReader Before, StateChanges Changes, Address FeeRecipient, ForkRules Rules, BlockView? Block = null, int Index = 0)
{
    private HashSet<Address>? _precompiles;

    /// <summary>Addresses of precompiled contracts.</summary>
    public HashSet<Address> Precompiles => _precompiles ??= [.. Rules.Precompiles.Select(precompile => precompile.Value)];

    /// <summary>The accounts that differ afterwards, each with what it was and with the slots that differ.</summary>
    public List<(Address Address, AccountChange Change, Account? Before, List<UInt256> Slots)> FindChanges()
    {
        List<(Address, AccountChange, Account?, List<UInt256>)> changes = [];
        foreach ((Address address, AccountChange change) in Changes.Accounts)
        {
            Account? before = Before.TryGetAccount(in address, out Account account) ? account : null;
            List<UInt256> slots =
            [
                .. (change.Storage ?? [])
                    .Where(slot => Before.GetStorage(in address, slot.Key) != slot.Value)
                    .Select(slot => slot.Key),
            ];
            if (before != change.After || slots.Count > 0)
            {
                changes.Add((address, change, before, slots));
            }
        }

        return changes;
    }

    /// <summary>Code that an account has before or afterwards.</summary>
    public ReadOnlyMemory<byte> CodeOf(in Hash256 codeHash) => codeHash == Keccak256.OfEmpty ? default
        : Changes.Code.TryGetValue(codeHash, out ReadOnlyMemory<byte> created) ? created
        : Before.GetCode(in codeHash);
}
