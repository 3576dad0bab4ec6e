using Cloud.Duties.Memory;

namespace Cloud.Network.Sockets;

/// <summary>The memory of one node's links: frames that wait to be sent, and those that are being received.</summary>
/// <param name="part">The budget's part for peers.</param>
internal sealed class PeerMemory(MemoryShare part)
{
    // Addresses cost nothing, so all followers together get half of what members leave.
    private readonly MemoryShare _followers = part.Open(0.5);

    /// <summary>Opens the account of one link. All links of a peer, by its address or URL, have one share.</summary>
    internal Link Open(string peer) => new(peer, part, _followers);

    /// <summary>What one link holds. Thread-safe.</summary>
    internal sealed class Link(string peer, MemoryShare trusted, MemoryShare followers) : IDisposable
    {
        private readonly Lock _gate = new();
        private readonly MemoryLease _asTrusted = new(trusted, peer);
        private readonly MemoryLease _asFollower = new(followers, peer);
        private long _bytes;
        private bool _isClosed;

        /// <summary>Counts more bytes, unless the peer's share lacks the room.</summary>
        /// <param name="bytes">Above zero.</param>
        /// <param name="assured">Bytes that the link has outside the budget; zero for a follower.</param>
        internal bool TryTake(int bytes, long assured)
        {
            lock (_gate)
            {
                bool fits = !_isClosed && TryResize(_bytes + bytes, assured);
                _bytes += fits ? bytes : 0;
                return fits;
            }
        }

        /// <summary>Gives back bytes that it has taken.</summary>
        internal void Release(int bytes, long assured)
        {
            lock (_gate)
            {
                _bytes -= bytes;
                _ = !_isClosed && TryResize(_bytes, assured);
            }
        }

        public void Dispose()
        {
            lock (_gate)
            {
                _isClosed = true;
                _asTrusted.Dispose();
                _asFollower.Dispose();
            }
        }

        // A member counts as a follower until its handshake has ended.
        private bool TryResize(long bytes, long assured) => assured > 0
            ? _asFollower.TryResize(0) && _asTrusted.TryResize(bytes - assured)
            : _asFollower.TryResize(bytes);
    }
}
