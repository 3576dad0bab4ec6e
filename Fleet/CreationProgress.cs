namespace Cloud.Fleet;

/// <summary>How far the creation of a rollup is.</summary>
/// <param name="Step">The transaction that is being sent, from 1; 0 before the first.</param>
/// <param name="Steps">How many transactions it has; 0 before the first.</param>
/// <param name="Text">What it does or waits for.</param>
internal sealed record CreationProgress(int Step, int Steps, string Text);
