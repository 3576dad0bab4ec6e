using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>Where evidence goes.</summary>
internal interface ISlasher
{
    /// <summary>Sends evidence in the background, with retries.</summary>
    void Report(Evidence evidence);
}
