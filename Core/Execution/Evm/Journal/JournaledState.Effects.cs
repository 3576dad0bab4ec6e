using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;

namespace Cloud.Execution.Evm.Journal;

/// <content>Carries a call from the state where it ran to another one.</content>
public sealed partial class JournaledState
{
    // What the running transaction has replaced. Slow gas depends on it, and the journal does not undo it.
    private readonly List<(JournaledAccount Account, CompiledCode? Code)> _compiledBefore = [];

    internal void SetCompiled(JournaledAccount account, CompiledCode? code)
    {
        _compiledBefore.Add((account, account.Compiled));
        account.Compiled = code;
    }

    /// <summary>Undoes the transaction so that later ones also have the slow gas that they have without it.</summary>
    internal void AbandonTransaction()
    {
        RevertTransaction();
        for (int i = _compiledBefore.Count - 1; i >= 0; i--)
        {
            _compiledBefore[i].Account.Compiled = _compiledBefore[i].Code;
        }

        BeginTransaction();
    }

    /// <summary>A copy of what was committed since <see cref="TakeChanges"/>, which still gives it too.</summary>
    internal StateChanges CopyChanges()
    {
        StateChanges changes = new(_dirty.Count);
        foreach (JournaledAccount account in _dirty)
        {
            StorageTable slots = account.Slots;
            changes.Accounts[account.Address] = new AccountChange
            {
                After = ValueOf(account),
                StorageCleared = account.IsStorageCleared,
                Storage = account.DirtySlots.ToDictionary(index => slots[index].Key, index => slots[index].Current),
            };
            if (_createdCode.TryGetValue(account.CodeHash, out ReadOnlyMemory<byte> code))
            {
                changes.Code[account.CodeHash] = code;
            }
        }

        return changes;
    }

    /// <summary>Runs a call and undoes it. Its slow gas is that of a block in which no code has run yet.</summary>
    internal CallEffects RecordEffects(Action call)
    {
        foreach (JournaledAccount account in _accounts)
        {
            (account.IsSeen, account.Compiled) = (false, null);
            for (int i = 0; i < account.Slots.Slots.Length; i++)
            {
                account.Slots[i].IsSeen = false;
            }
        }

        (Snapshot start, long coldKeys) = (TakeSnapshot(), ColdKeys);
        call();
        ImmutableArray<CallEffects.Write> writes =
        [
            .. _journal[start.Entries.._journalLength]
                .Where(static entry =>
                    entry.Kind is not (JournalKind.WarmAccount or JournalKind.WarmSlot or JournalKind.Transient))
                .DistinctBy(static entry =>
                    (entry.Kind, entry.Account, entry.Kind == JournalKind.Storage ? entry.Number : 0))
                .Select(WriteOf),
        ];
        ImmutableArray<Log> logs = [.. _logs[start.Logs..]];
        ImmutableArray<(Address, CompiledCode)> compiled =
            [.. from one in _accounts where one.Compiled is not null select (one.Address, one.Compiled)];
        long refund = Refund - start.Refund;
        Revert(start);
        return new CallEffects(
            [.. _accounts.Where(static account => account.IsSeen).Select(ReadOf)],
            writes,
            logs,
            compiled,
            refund,
            ColdKeys - coldKeys);
    }

    /// <summary>Whether a call would read here what it has read where it was recorded.</summary>
    internal bool HasReadsOf(CallEffects effects) => effects.Reads.All(read =>
    {
        JournaledAccount account = GetAccount(read.Address);
        return ValueOf(account) == read.Account && IsOccupied(account) == read.IsOccupied
            && read.Slots.All(slot => Reader.GetStorage(read.Address, slot.Key) == slot.Value);
    });

    /// <summary>Does to the running transaction what the call would do. Only if <see cref="HasReadsOf"/>.</summary>
    internal void Apply(CallEffects effects)
    {
        long coldKeys = ColdKeys;
        foreach (CallEffects.Write write in effects.Writes)
        {
            Apply(GetAccount(write.Address), in write);
        }

        foreach ((Address address, CompiledCode code) in effects.Compiled)
        {
            SetCompiled(GetAccount(in address), code);
        }

        _logs.AddRange(effects.Logs);
        Refund += effects.Refund;
        ColdKeys = coldKeys + effects.ColdKeys;
    }

    private static Account? ValueOf(JournaledAccount account) =>
        account.Exists ? new Account(account.Nonce, account.Balance, account.CodeHash) : null;

    private CallEffects.Read ReadOf(JournaledAccount account) => new(
        account.Address,
        ValueOf(account),
        IsOccupied(account),
        [.. from slot in account.Slots.Slots.ToArray() where slot.IsSeen select (slot.Key, slot.Current)]);

    private CallEffects.Write WriteOf(JournalEntry entry)
    {
        JournaledAccount account = entry.Account;
        CallEffects.Write write = new(entry.Kind, account.Address);
        return entry.Kind switch
        {
            JournalKind.Storage =>
                write with { Key = account.Slots[entry.Number].Key, Value = account.Slots[entry.Number].Current },
            JournalKind.Balance => write with { Value = account.Balance },
            JournalKind.Nonce => write with { Value = account.Nonce },
            JournalKind.Code => write with { Code = Bytes.CopyOf(GetCode(account).Span) },
            _ => write,
        };
    }

    private void Apply(JournaledAccount account, in CallEffects.Write write)
    {
        switch (write.Kind)
        {
            case JournalKind.Storage:
                SetStorage(account, WarmSlot(account, write.Key, out _), write.Value);
                break;
            case JournalKind.Balance:
                SetBalance(account, write.Value);
                break;
            case JournalKind.Nonce:
                SetNonce(account, write.Value.U0);
                break;
            case JournalKind.Code:
                SetCode(account, write.Code.Memory);
                break;
            case JournalKind.Created:
                // The nonce that this sets is a change of its own, which follows with its last value.
                CreateContract(account);
                break;
            case JournalKind.Destruct:
                Destruct(account);
                break;
            case JournalKind.Touch:
                Touch(account);
                break;
            default:
                throw new InvalidOperationException($"Unknown change {write.Kind}.");
        }
    }
}
