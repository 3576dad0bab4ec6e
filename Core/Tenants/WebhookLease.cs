namespace Cloud.Tenants;

/// <summary>Names the one gateway that feeds the webhook queue and posts its events.</summary>
/// <param name="Holder">The gateway process.</param>
/// <param name="Term">Counts the holders. Commands of an earlier term change nothing.</param>
/// <param name="Since">When the term began, in ms since 1970.</param>
/// <param name="Until">When another gateway may take over.</param>
/// <param name="Batch">Number of the last batch of this term that is in the queue.</param>
/// <param name="IsBehind">Whether the holder lags behind the chain. Any gateway that does not may take over.</param>
[GenerateSerializer, Immutable, Alias("WebhookLease")]
internal sealed record WebhookLease(
    string Holder, long Term, long Since, DateTimeOffset Until, long Batch, bool IsBehind = false)
{
    /// <summary>How long a lease lasts without a renewal.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);

    private const string Digits = "0123456789abcdefghijklmnopqrstuvwxyz";

    /// <summary>An event's id. The term's time keeps ids apart where an older backup reuses numbers.</summary>
    public string IdOf(long number)
    {
        string prefix = "";
        for (long rest = Math.Max(1, Since); rest > 0; rest /= Digits.Length)
        {
            prefix = Digits[(int)(rest % Digits.Length)] + prefix;
        }

        return FormattableString.Invariant($"{prefix}-{number}");
    }
}
