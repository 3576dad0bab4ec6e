using Cloud.Protocol.Locks;

namespace Cloud.Legacy;

/// <summary>What contract version 1 does otherwise than version 2.</summary>
internal sealed record Version1() : Version2(1)
{
    public override bool HasPortal => false;

    public override LateInclusion LateInclusionOf(int slotsPerEpoch, ulong proofWindow) => LateInclusion.None;
}
