namespace Cloud.Execution.State;

/// <summary>What a record of an exported state holds. The numbers are stored.</summary>
internal enum StateRecordKind : byte
{
    /// <summary>An account by its hashed address. Accounts are in key order.</summary>
    Account = 1,

    /// <summary>A slot of the last account by its hashed key. Slots are in key order.</summary>
    Slot = 2,

    /// <summary>Code by its hash, before the first account that has it.</summary>
    Code = 3,
}
