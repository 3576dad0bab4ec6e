namespace Cloud.Deployment.Plans;

/// <summary>One reason why <see cref="PublicGate"/> refuses a plan.</summary>
/// <param name="What">A sentence that says what is wrong, and why.</param>
/// <param name="Remedy">A sentence with the option that meets it.</param>
internal sealed record OpenPoint(string What, string Remedy)
{
    /// <inheritdoc/>
    public override string ToString() => $"{What} {Remedy}";
}
