using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Tallies;
using Cloud.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Adapters;

/// <summary>The slasher's grain.</summary>
internal sealed class GrainSlasher(RollupGrains grains, DutyRunner duties, ILogger logger) : ISlasher
{
    public void Report(Evidence evidence) => EvidenceReports.Send(grains, evidence, duties, logger);
}
