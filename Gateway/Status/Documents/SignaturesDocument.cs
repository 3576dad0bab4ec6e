using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema Signatures.</summary>
internal sealed record SignaturesDocument(ulong Slot, uint Chunk, ImmutableArray<SignedDocument> Items);

/// <summary>A payload at a position, and who signed it.</summary>
internal sealed record SignedDocument(
    MessageKind Message,
    uint? Flashblock,
    Address? Producer,
    int? Kind,
    Hash256 PayloadHash,
    ImmutableArray<Bytes> Signatures);
