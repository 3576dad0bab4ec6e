using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>Hears of the evidence that the slasher has stored.</summary>
internal interface IEvidenceListener
{
    /// <summary>Called once for each offence, on any thread.</summary>
    void OnRecorded(Evidence evidence);
}
