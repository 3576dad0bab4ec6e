using System.Collections.Immutable;
using Cloud.Gateway.Status;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;

namespace Cloud.Silo.Operating;

/// <summary>The slasher's records of attendance and faults, for the gateway.</summary>
internal sealed class SlasherRecords(RollupGrains grains) : IAttendanceSource, IFaultSource
{
    /// <inheritdoc/>
    public async Task<ImmutableArray<SlotAttendance>> ReadAsync(
        ulong from, ulong through, CancellationToken cancellationToken = default) => FindSlasher() is { } slasher
        ? [.. (await slasher.Reports(from, through).WaitAsync(cancellationToken).ConfigureAwait(false)).Select(Of)]
        : [];

    /// <inheritdoc/>
    /// <remarks>A list is for good, and the attesters of an invalid chunk are excused if a twin of it shows.</remarks>
    public async Task<IEnumerable<byte[]>> ReadFaultsAsync(CancellationToken cancellationToken) =>
        FindSlasher() is { } slasher
            ? (await slasher.Faults().WaitAsync(cancellationToken).ConfigureAwait(false))
                .Where(static fault => fault.Offence != Offence.AttestedToInvalid)
                .Select(static fault => fault.Evidence)
            : [];

    private static SlotAttendance Of(SlotReport report) => new(
        report.Slot,
        [.. report.Members.Select(static one => new MemberAttendance(one.Member, one.Attendance, one.At))]);

    private ISlasherGrain? FindSlasher()
    {
        try
        {
            return grains.Slasher();
        }
        catch (ArgumentException)
        {
            // A gateway may have started before the first silo, which alone has this grain.
            return null;
        }
    }
}
