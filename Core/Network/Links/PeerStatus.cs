namespace Cloud.Network.Links;

/// <summary>What a peer says of its chain. Nothing proves it.</summary>
/// <param name="Head">The number of its newest block.</param>
/// <param name="HasCaughtUp">Whether it has caught up with its own peers.</param>
/// <param name="LockedBefore">One more than the slot of its newest lock that is not on L1; 0 for none.</param>
internal sealed record PeerStatus(ulong Head, bool HasCaughtUp, ulong LockedBefore);
