using Cloud.Ethereum.Primitives;

namespace Cloud.Protocol.Messages;

/// <summary>A prover's report as one silo passes it on to another.</summary>
/// <param name="Text">The JSON text.</param>
/// <param name="Signature">The prover's signature of the text.</param>
/// <param name="ReceivedAt">When the installation got it.</param>
internal sealed record ReportSource(string Text, Bytes Signature, DateTimeOffset ReceivedAt);
