using System.Buffers.Binary;
using Cloud.Protocol.Committees;

namespace Cloud.Protocol.Batches;

/// <summary>Which member bundles an account's transactions, so that two rarely take the same. It changes with each epoch.</summary>
public static class AccountPartition
{
    /// <summary>Each time that a transaction has waited so long, the next member takes it too: one that is away, or leaves an account out, costs seconds and not an epoch.</summary>
    public static readonly TimeSpan HandOver = TimeSpan.FromSeconds(2);

    /// <summary>The member whose account it is.</summary>
    public static Address ProducerOf(Committee committee, in Address sender) => committee.Members[PositionOf(committee, in sender)];

    /// <summary>How long an account's transaction waits until the member at a position takes it; zero for its own accounts.</summary>
    public static TimeSpan WaitOf(Committee committee, int position, in Address sender) =>
        HandOver * ((position - PositionOf(committee, in sender) + committee.Size) % committee.Size);

    private static int PositionOf(Committee committee, in Address sender) =>
        (int)((BinaryPrimitives.ReadUInt64BigEndian(Address.AsSpan(in sender)[^sizeof(ulong)..]) ^ BinaryPrimitives.ReadUInt64BigEndian(Hash256.AsSpan(committee.Seed))) % (ulong)committee.Size);
}
