using Cloud.Protocol.Primitives;
using Cloud.Settlement.L1;

namespace Cloud.Cli.Governance;

/// <summary>What a form of <c>cloud govern</c> sends.</summary>
/// <param name="Purpose">Names the last transaction in a sentence, such as <c>the pause</c>.</param>
/// <param name="Call">The last transaction.</param>
/// <param name="Role">Who alone may send it, by title and address; null for anyone.</param>
/// <param name="Result">What holds once it is mined, in sentences.</param>
internal sealed record GovernAction(string Purpose, L1Call Call, (string Title, Address Account)? Role, string Result)
{
    /// <summary>Creates a verifier that the change needs; null for none. Anyone may send it.</summary>
    public L1Call? Creation { get; init; }

    /// <summary>The change that it is about; null for none.</summary>
    public Hash256? Id { get; init; }
}
