namespace Cloud.Network.Links;

/// <summary>The frames between installations. docs/internals/peers.md has their fields.</summary>
internal enum FrameKind : byte
{
    Hello = 1,
    Proof = 2,
    Goodbye = 3,
    Status = 4,
    Gossip = 5,
    Transactions = 6,
    Request = 7,
    Answer = 8,
}
