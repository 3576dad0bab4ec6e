namespace Cloud.Consensus.Ports;

/// <summary>Whether the receiver has a message now, and if not, whether sending it again can help.</summary>
internal sealed record Delivery(bool IsHere, bool MayRetry, string Outcome, string Reason);
