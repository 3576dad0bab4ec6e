using Cloud.Cli.Funds;
using Cloud.Deployment.Governance;
using Cloud.L1.Client;

namespace Cloud.Cli.Governance;

/// <summary>What a form of <c>cloud govern</c> sends.</summary>
/// <param name="Purpose">Names the last transaction in a sentence, such as <c>the pause</c>.</param>
/// <param name="Call">The last transaction; null where there are only <see cref="Creations"/>.</param>
/// <param name="Role">Who alone may send it, by title and address; null for anyone.</param>
/// <param name="Result">What holds once it is mined, in sentences.</param>
internal sealed record GovernAction(string Purpose, L1Call? Call, (string Title, Address Account)? Role, string Result)
{
    /// <summary>The contracts that the change needs and L1 lacks, in order. Anyone may create them.</summary>
    public IReadOnlyList<FixedCreation> Creations { get; init; } = [];

    /// <summary>What the sender is warned of, unless the action is refused.</summary>
    public IReadOnlyList<string> Risks { get; init; } = [];

    /// <summary>Simulates what could not be simulated before the creations; null for nothing.</summary>
    public Func<CancellationToken, Task<Refusal?>>? Rehearse { get; init; }

    /// <summary>Whether <see cref="Call"/> fails before the creations.</summary>
    public bool NeedsCreations { get; init; }

    /// <summary>Whether it applies to whoever sends it, so that it cannot be simulated without a key.</summary>
    public bool DependsOnSender { get; init; }

    /// <summary>The change that it is about; null for none.</summary>
    public Hash256? Id { get; init; }
}
