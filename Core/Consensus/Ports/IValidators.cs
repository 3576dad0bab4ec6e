namespace Cloud.Consensus.Ports;

/// <summary>The validators of the rollup.</summary>
internal interface IValidators
{
    /// <summary>The validator with an address, wherever it runs.</summary>
    IValidator Find(Address validator);
}
