using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>How far a gateway has handled its node's events.</summary>
/// <param name="At">Time of the newest event. The incidents of all earlier events are stored.</param>
/// <param name="Slot">The newest slot with a flashblock or a chunk.</param>
/// <param name="Checkpointed">Height of the checkpointed tip.</param>
internal readonly record struct StatusProgress(DateTimeOffset At, ulong Slot, ulong Checkpointed)
{
    public static StatusProgress Decode(byte[] value) => RecordFields.Decode(value, static reader =>
        new StatusProgress(new(reader.ReadInt64(), TimeSpan.Zero), reader.ReadUInt64(), reader.ReadUInt64()));

    /// <summary>The progress with one more event. Only a new event can move the tip back.</summary>
    public StatusProgress After(ReplicaEvent handled, bool isRepeated) => new(
        handled.At > At ? handled.At : At,
        Math.Max(Slot, handled switch
        {
            ReplicaEvent.FlashblockShown shown => shown.Flashblock.Payload.Slot,
            ReplicaEvent.ChunkExecuted executed => executed.Block.Slot ?? 0,
            _ => 0,
        }),
        handled is ReplicaEvent.TipMoved { Tip: Tip.Checkpointed, To.Number: var tip }
            && (!isRepeated || tip > Checkpointed) ? tip : Checkpointed);

    public byte[] Encode()
    {
        StatusProgress progress = this;
        return RecordFields.Encode(writer =>
        {
            writer.Write(progress.At.UtcTicks);
            writer.Write(progress.Slot);
            writer.Write(progress.Checkpointed);
        });
    }
}
