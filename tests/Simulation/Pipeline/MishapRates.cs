namespace Cloud.Simulation.Pipeline;

/// <summary>How likely the faults are that last for slots. Each is a probability for one slot, from 0 to 1.</summary>
public sealed record MishapRates
{
    /// <summary>No such faults.</summary>
    public static MishapRates None { get; } = new();

    /// <summary>Every kind, about once in a run of 50 slots, so that they meet and the chain still moves.</summary>
    public static MishapRates All { get; } = new()
    {
        Restore = 0.025,
        Exit = 0.04,
        Join = 0.03,
        FeeSpike = 0.015,
        L1Outage = 0.015,
        Call = 0.5,
        Deposits = 0.1,
        ProversAway = 0.1,
        DisplaceDeposit = 0.1,
        WrongBody = 0.025,
        LoseBody = 0.3,
        RollBack = 0.025,
    };

    /// <summary>One key, all keys, or all keys with every disk are restored.</summary>
    public double Restore { get; init; }

    /// <summary>A validator exits, unless the set is down to half of a committee.</summary>
    public double Exit { get; init; }

    /// <summary>A validator joins: one that has exited, or one more than a committee has.</summary>
    public double Join { get; init; }

    /// <summary>No publication lands for 1 to <see cref="LongestSlots"/> slots.</summary>
    public double FeeSpike { get; init; }

    /// <summary>For as long, L1 makes no blocks, or the nodes cannot reach it.</summary>
    public double L1Outage { get; init; }

    /// <summary>While a locked checkpoint is missing from L1: an outsider calls for it.</summary>
    public double Call { get; init; }

    /// <summary>Where the chain runs ahead: deposits are made on L1, at times more than a slot has room for.</summary>
    public double Deposits { get; init; }

    /// <summary>Where a run outlasts the proof window: the provers are away for so long that L1 often prunes.</summary>
    public double ProversAway { get; init; }

    /// <summary>While a deposit is not final: a reorganisation puts another one in its place.</summary>
    public double DisplaceDeposit { get; init; }

    /// <summary>The slot's proposer posts a wrong body. The keepers are often slow, and outsiders bury it.</summary>
    public double WrongBody { get; init; }

    /// <summary>While a wrong body is buried: all machines are lost, so that only a drop can remove it.</summary>
    public double LoseBody { get; init; }

    /// <summary>While a checkpoint is unproven: it is disputed, and rolled back some slots later.</summary>
    public double RollBack { get; init; }

    /// <summary>The longest fee spike and the longest outage, in slots.</summary>
    public int LongestSlots { get; init; } = 12;
}
