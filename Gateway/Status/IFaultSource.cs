namespace Cloud.Gateway.Status;

/// <summary>The installation's record of faults, which has also those that a tally or a peer has found.</summary>
internal interface IFaultSource
{
    /// <summary>Reads the encoded evidence of each fault, lowest slot first.</summary>
    Task<IEnumerable<byte[]>> ReadFaultsAsync(CancellationToken cancellationToken);
}
