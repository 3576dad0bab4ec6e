using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Faults;

/// <summary>What <see cref="FaultRegister"/> does with evidence.</summary>
public abstract record FaultOutcome
{
    private FaultOutcome()
    {
    }

    /// <summary>It is a new offence: store and forward the evidence.</summary>
    /// <param name="Fault">The offence.</param>
    public sealed record Recorded(Fault Fault) : FaultOutcome;

    /// <summary>The offence is known, or a known one excuses it.</summary>
    public sealed record Duplicate : FaultOutcome;

    /// <summary>It proves nothing.</summary>
    /// <param name="Reason">Why.</param>
    public sealed record NotProven(string Reason) : FaultOutcome;

    /// <summary>The signatures are right; whether the claim is, re-execution has to show first.</summary>
    /// <param name="Offence">The offence, if it is.</param>
    /// <param name="Offender">Who signed.</param>
    public sealed record NeedsReexecution(Offence Offence, Address Offender) : FaultOutcome;

    /// <summary>The register has enough offences of this kind and offender.</summary>
    public sealed record NoRoom : FaultOutcome;
}
