namespace Cloud.Network.Links;

/// <summary>A connected peer.</summary>
/// <param name="Name">The name of its link.</param>
/// <param name="IsDialed">Whether this node dialed it.</param>
/// <param name="Member">The registered validator key that it has proven; null for a follower.</param>
/// <param name="Since">When the handshake ended.</param>
/// <param name="RoundTrip">The newest measured round trip; zero before the first.</param>
internal sealed record PeerState(string Name, bool IsDialed, Address? Member, DateTimeOffset Since, TimeSpan RoundTrip);
