namespace Cloud.Protocol.Batches;

/// <summary>How transactions get to whoever builds.</summary>
public enum IngestMode
{
    /// <summary>Every silo hears of every transaction, and the slot's proposer takes the best of its pool.</summary>
    Leader,

    /// <summary>Every member bundles the transactions of its accounts and has a quorum store them; the committee accepts lists of the certificates, and executes them afterwards.</summary>
    Certified,
}
