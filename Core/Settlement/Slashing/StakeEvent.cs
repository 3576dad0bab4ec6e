using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Slashing;

/// <summary>A change on L1 to a validator's stake or seat.</summary>
/// <param name="Kind">Which.</param>
/// <param name="Validator">Whose.</param>
/// <param name="Block">The L1 block.</param>
/// <param name="Transaction">The L1 transaction. That of a slashing holds the evidence.</param>
internal sealed record StakeEvent(StakeEventKind Kind, Address Validator, L1BlockRef Block, Hash256 Transaction)
{
    private static readonly Dictionary<Hash256, StakeEventKind> SeatTopics = new()
    {
        [RollupAbi.AbsentValidatorRemovedTopic] = StakeEventKind.RemovedAbsent,
        [RollupAbi.AbsenceReportedTopic] = StakeEventKind.ReportedAbsent,
        [RollupAbi.AbsenceAnsweredTopic] = StakeEventKind.Answered,
        [RollupAbi.ValidatorExitingTopic] = StakeEventKind.Exit,
    };

    /// <summary>The slot of the fault; null where the contract names none.</summary>
    public ulong? Slot { get; init; }

    /// <summary>Wei taken from the stake.</summary>
    public UInt256 Amount { get; init; }

    /// <summary>Who brought the evidence; null unless it is a slashing.</summary>
    public Address? Reporter { get; init; }

    /// <summary>Whether the validator has lost stake or its seat against its will.</summary>
    public bool IsPenalty => Kind <= StakeEventKind.RemovedAbsent;

    /// <summary>Finds them among the rollup contract's logs.</summary>
    /// <param name="logs">The logs of whole transactions, oldest first.</param>
    /// <returns>The events, oldest first.</returns>
    public static IEnumerable<StakeEvent> ReadAll(IEnumerable<L1Log> logs) =>
        logs.GroupBy(static log => log.TransactionHash).SelectMany(static transaction => Of([.. transaction]));

    private static List<StakeEvent> Of(L1Log[] transaction)
    {
        List<StakeEvent> found = [];
        List<RollupEvent> read = [.. transaction.Select(RollupEvent.Read)];
        List<RollupEvent> faults = [.. read];
        foreach ((L1Log log, RollupEvent one) in transaction.Zip(read))
        {
            L1BlockRef block = new(log.BlockNumber, log.BlockHash);
            if (one is RollupEvent.ValidatorSlashed slashed)
            {
                (StakeEventKind kind, ulong? slot) = TakeFault(faults, slashed.Validator);
                found.Add(new StakeEvent(kind, slashed.Validator, block, log.TransactionHash)
                {
                    Slot = slot, Amount = slashed.Amount, Reporter = slashed.Reporter,
                });
            }
            else if (log.Topics is [var topic, var word, ..] && SeatTopics.TryGetValue(topic, out StakeEventKind seat))
            {
                // A penalty begins the exit too.
                Address validator = new(word.ToArray().AsSpan(Hash256.Length - Address.Length));
                if (seat != StakeEventKind.Exit || !found.Exists(was => was.IsPenalty && was.Validator == validator))
                {
                    found.Add(new StakeEvent(seat, validator, block, log.TransactionHash));
                }
            }
        }

        return found;
    }

    /// <summary>One transaction can bring several faults. They are charged in their order.</summary>
    private static (StakeEventKind Kind, ulong? Slot) TakeFault(List<RollupEvent> faults, Address validator)
    {
        for (int i = 0; i < faults.Count; i++)
        {
            (Address? Offender, StakeEventKind Kind, ulong? Slot) fault = faults[i] switch
            {
                RollupEvent.EquivocationProven it => (it.Validator, StakeEventKind.Equivocation, it.Slot),
                RollupEvent.WithholdingProven it => (it.Validator, StakeEventKind.Withholding, it.Slot),
                RollupEvent.CheckpointInvalidated it => (it.Proposer, StakeEventKind.InvalidCheckpoint, null),
                _ => (null, StakeEventKind.OtherFault, null),
            };
            if (fault.Offender == validator)
            {
                faults.RemoveAt(i);
                return (fault.Kind, fault.Slot);
            }
        }

        return (StakeEventKind.OtherFault, null);
    }
}
