using System.Collections.Immutable;
using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Deposits;

/// <summary>The messages from L1 as of some L1 block, in order. Immutable: a reorganisation goes back to an older value.</summary>
/// <remarks>It can lack its oldest messages, see <see cref="Forgotten"/>.</remarks>
public sealed class Inbox
{
    /// <summary>An inbox without messages.</summary>
    public static readonly Inbox Empty = After(0, default);

    private readonly ImmutableList<(InboxMessage Message, Hash256 InHash)> _messages;
    private readonly ImmutableDictionary<Hash256, ulong> _counts;
    private readonly ImmutableDictionary<Hash256, ulong> _aliases;
    private readonly Hash256 _forgottenHash;

    private Inbox(
        ulong forgotten,
        Hash256 forgottenHash,
        ImmutableList<(InboxMessage Message, Hash256 InHash)> messages,
        ImmutableDictionary<Hash256, ulong> counts,
        ImmutableDictionary<Hash256, ulong> aliases)
    {
        Forgotten = forgotten;
        _forgottenHash = forgottenHash;
        _messages = messages;
        _counts = counts;
        _aliases = aliases;
    }

    /// <summary>Number of messages.</summary>
    public ulong Count => Forgotten + (ulong)_messages.Count;

    /// <summary>How many of the first messages are counted, and known only by the running hash after them.</summary>
    public ulong Forgotten { get; }

    /// <summary>The running hash after the last message; zero without messages.</summary>
    public Hash256 InHash => HashAt(Count);

    private static ImmutableDictionary<Hash256, ulong> NoIndex => ImmutableDictionary<Hash256, ulong>.Empty;

    /// <summary>The running hash after the first messages.</summary>
    /// <param name="count">How many, from <see cref="Forgotten"/> to <see cref="Count"/>.</param>
    /// <returns>The commitment to them; zero for none.</returns>
    public Hash256 HashAt(ulong count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, Count);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, Forgotten);
        return count == Forgotten ? _forgottenHash : _messages[(int)(count - Forgotten - 1)].InHash;
    }

    /// <summary>A message.</summary>
    /// <param name="index">Its place, above <see cref="Forgotten"/> and at most <see cref="Count"/>.</param>
    /// <returns>The message.</returns>
    public InboxMessage this[ulong index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(index, Forgotten);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(index, Count);
            return _messages[(int)(index - Forgotten - 1)].Message;
        }
    }

    /// <summary>An inbox that has forgotten all of its messages.</summary>
    /// <param name="count">How many there are.</param>
    /// <param name="inHash">The running hash after them; zero for none.</param>
    /// <returns>The inbox.</returns>
    public static Inbox After(ulong count, in Hash256 inHash) =>
        new(count, inHash, [], NoIndex.Add(inHash, count), NoIndex);

    /// <summary>Forgets the first messages.</summary>
    /// <param name="count">How many, counted from message 1; at most <see cref="Count"/>.</param>
    /// <returns>The inbox without them.</returns>
    public Inbox Forget(ulong count)
    {
        if (count <= Forgotten)
        {
            return this;
        }

        int more = (int)(count - Forgotten);
        IEnumerable<Hash256> hashes = _messages.Take(more - 1).Select(static old => old.InHash).Append(_forgottenHash);
        IEnumerable<Hash256> aliases = _messages.Take(more).Select(static old => old.Message.Alias).OfType<Hash256>();
        return new Inbox(
            count,
            HashAt(count),
            _messages.RemoveRange(0, more),
            _counts.RemoveRange(hashes),
            _aliases.RemoveRange(aliases));
    }

    /// <summary>How many messages a running hash commits to.</summary>
    /// <param name="inHash">The running hash; zero for none.</param>
    /// <returns>The number; null where the hash is not known here: not yet, or no longer.</returns>
    public ulong? CountAt(in Hash256 inHash) => _counts.TryGetValue(inHash, out ulong count) ? count : null;

    /// <summary>Adds a message.</summary>
    /// <param name="message">The next one.</param>
    /// <returns>The inbox with it.</returns>
    /// <exception cref="ArgumentException">It is not the next one.</exception>
    public Inbox Add(InboxMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (message.Index != Count + 1)
        {
            throw new ArgumentException($"Message {message.Index} does not follow message {Count}.", nameof(message));
        }

        Hash256 inHash = message.HashAfter(InHash);
        return new Inbox(
            Forgotten,
            _forgottenHash,
            _messages.Add((message, inHash)),
            _counts.SetItem(inHash, message.Index),
            message.Alias is { } alias ? _aliases.SetItem(alias, message.Index) : _aliases);
    }

    /// <summary>The hash that a transaction has in its block.</summary>
    /// <param name="hash">A transaction's hash, or the <see cref="InboxMessage.Alias"/> of a message here.</param>
    /// <returns>The hash of the message's transaction for an alias; any other hash as it is.</returns>
    public Hash256 Resolve(in Hash256 hash) =>
        _aliases.TryGetValue(hash, out ulong index) ? this[index].ToTransaction(HashAt(index)).Hash : hash;

    /// <summary>The transactions of a range of messages.</summary>
    /// <param name="after">How many messages were consumed before; at least <see cref="Forgotten"/>.</param>
    /// <param name="through">How many are consumed with them; from <paramref name="after"/> to <see cref="Count"/>.</param>
    /// <returns>One transaction for each message, in order.</returns>
    public ImmutableArray<Transactions.Transaction> Transactions(ulong after, ulong through)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(through, Count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(after, through);
        ArgumentOutOfRangeException.ThrowIfLessThan(after, Forgotten);
        ImmutableArray<Transactions.Transaction>.Builder deposits = ImmutableArray.CreateBuilder<Transactions.Transaction>((int)(through - after));
        for (ulong index = after + 1; index <= through; index++)
        {
            (InboxMessage message, Hash256 inHash) = _messages[(int)(index - Forgotten - 1)];
            deposits.Add(message.ToTransaction(inHash));
        }

        return deposits.MoveToImmutable();
    }
}
