namespace Cloud.Silo.Admission;

/// <summary>Finds the load that blob proofs keep up with. Not safe for several threads.</summary>
/// <remarks>
/// Once proofs are late, a proportional-integral controller holds their queue at a short wait, like PIE (RFC 8033).
/// The queue then never runs empty, so no CPU is left idle while transactions are refused.
/// </remarks>
internal sealed class ProofThrottle
{
    // Waits are in slots.
    private const double Late = 1.0 / 2;
    private const double Aim = 1.0 / 3;

    // Gains for six steps a slot: of the distance from the aim, and of the wait's growth since the step before.
    private const double Integral = 0.2;
    private const double Proportional = 0.8;

    // The load is measured over a second, so it scatters around the limit that holds it.
    private const double Scatter = 1.15;

    private double _wait;

    /// <summary>The limit as a share of the chain's capacity, from <see cref="Throttle.Least"/> to 1.</summary>
    internal double Share { get; private set; } = 1;

    /// <summary>Takes one step.</summary>
    /// <param name="wait">For how many slots the oldest full blob has waited for its proofs; 0 without one.</param>
    /// <param name="load">What is admitted, as a share of the chain's capacity.</param>
    internal void Observe(double wait, double load)
    {
        if (Share < 1 || wait > Late)
        {
            // A limit far above the load would take many steps to have an effect.
            double from = wait > Late ? Math.Min(Share, Share < 1 ? load * Scatter : load) : Share;
            double factor = Math.Exp((Integral * (Aim - wait)) + (Proportional * (_wait - wait)));
            Share = Math.Clamp(from * factor, Throttle.Least, 1);
        }

        _wait = wait;
    }
}
