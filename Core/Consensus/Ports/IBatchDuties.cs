using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Consensus.Ports;

/// <summary>What certified batches add to a silo's duties. Only a rollup that has them registers this port.</summary>
internal interface IBatchDuties
{
    /// <summary>The mempool has accepted a transaction of an account. Thread-safe.</summary>
    /// <returns>Who else needs the transaction.</returns>
    TransactionRoute OnAccepted(in Address sender);

    /// <summary>Checks and stores a batch or list that has no certificate yet. Thread-safe.</summary>
    /// <returns>Null when it is durable.</returns>
    Task<BatchRefusal?> StoreAsync(BatchProposal proposal, Batch batch);

    /// <summary>Handles an unchecked certificate, and the batch that came with it. In the silo's turns.</summary>
    Task TakeAsync(BatchCertificate certificate, Batch? batch);

    /// <summary>Passes a flashblock on after those that came before it. In the silo's turns.</summary>
    void Take(Flashblock flashblock, Func<Flashblock, Task> pass);

    /// <summary>The same for one that lists batches, once their transactions are filled in.</summary>
    void Take(ListedFlashblock listed, Func<Flashblock, Task> pass);

    /// <summary>Makes a validator's part, in a turn of its grain.</summary>
    IBatchMember NewMember(Address self, ISigningLedger ledger, IValidatorSigner key);

    /// <summary>Makes a proposer's part, in a turn of its grain.</summary>
    IListProposer NewProposer(Address self, ISigningLedger ledger, ulong slot);
}

/// <summary>A validator that bundles transactions into batches, and signs for those that its silo has stored.</summary>
internal interface IBatchMember
{
    /// <summary>From now on its silo wakes it when there is something to bundle.</summary>
    void Join();

    void End();

    Task<BatchAnswer> SignAsync(BatchProposal proposal);
}

/// <summary>Has the committee order batches while a slot's chunks are built.</summary>
internal interface IListProposer
{
    /// <summary>A chunk is built from now until a deadline.</summary>
    void Open(DateTimeOffset deadline, bool isLast, IDutyOwner owner, CancellationToken ended);

    /// <summary>The chunk has ended. A list that is under way goes on, for the next one.</summary>
    void Close();
}
