using Cloud.Protocol.Messages;
using Cloud.Settlement.Publishing;
using Cloud.Simulation.Faults;
using Cloud.Simulation.Scheduling;

namespace Cloud.Simulation.Pipeline;

/// <summary>The faults after which L1 needs a mend, a drop or a roll-back.</summary>
internal sealed class WrongCheckpoints(SimulatedPipeline pipeline)
{
    // Long enough for a child to be locked and posted on top, and for the data to be lost after that.
    private const int LongestKeeperAbsence = 8;

    // Operators vote by hand, and the chain builds on the disputed checkpoint meanwhile.
    private const int LongestVote = 4;

    private readonly Random _random = new(unchecked((int)SeededRandom.SeedOf(pipeline.Seed, "wrong checkpoints")));
    private readonly HashSet<ulong> _wrongSlots = [];

    private MishapRates Rates => pipeline.Setup.Mishaps;

    /// <summary>Whether a slot's proposer posts a wrong body now.</summary>
    internal bool HasWrongBody(ulong slot) => pipeline.Context.FaultsEnabled && _wrongSlots.Contains(slot);

    /// <summary>Once in each slot, while it is built.</summary>
    internal void Step(ulong slot)
    {
        if (!pipeline.Contract.HasRemedies)
        {
            return;
        }

        if (pipeline.Mishaps.Occurs(FaultKind.WrongBody, Rates.WrongBody))
        {
            _wrongSlots.Add(slot);
            pipeline.L1.KeepersReturn = After(_random.Next(3) == 0 ? 0 : _random.Next(3, LongestKeeperAbsence + 1));
        }

        if (pipeline.Chain.FirstWrongBody is not null && _random.Next(4) > 0)
        {
            Bury();
        }

        int proven = pipeline.Chain.Proven.Count();
        if (pipeline.Chain.IsSound && (int?)pipeline.Chain.Tip?.Number is { } tip && tip > proven
            && pipeline.Mishaps.Occurs(FaultKind.RollBack, Rates.RollBack))
        {
            pipeline.Chain.RollBack((ulong)_random.Next(proven + 1, tip + 1), After(_random.Next(LongestVote + 1)));
        }
    }

    /// <summary>Whether all machines are lost now, with the only data of a checkpoint below L1's tip.</summary>
    internal bool LosesBody() => pipeline.Chain.FirstWrongBody < pipeline.Chain.Tip?.Number
        && pipeline.Mishaps.Occurs(FaultKind.LoseBody, Rates.LoseBody);

    /// <summary>An outsider posts the locked child of L1's tip, with data from a gateway.</summary>
    /// <returns>False if the gateway has none.</returns>
    internal bool Bury()
    {
        if (pipeline.Replica(0).View.Locks.FirstOrDefault(
                one => one.Checkpoint.Parent == pipeline.Chain.Tip?.PayloadHash) is not LockCertificate held
            || pipeline.FindPublication(held.Checkpoint) is not CheckpointPublication child)
        {
            return false;
        }

        pipeline.L1.SendLocked(held, child);
        return true;
    }

    private DateTimeOffset After(int slots) => pipeline.Now + (pipeline.Setup.Slot * slots);
}
