using System.Collections.Immutable;

namespace Cloud.Protocol.Deposits;

/// <summary>The messages from L1 as of some L1 block, in order. Immutable: a reorganisation goes back to an older value.</summary>
/// <remarks>
/// It can lack its oldest messages, see <see cref="Forgotten"/>. Nothing limits how many wait for a proof, so it reads
/// all but the newest from an <see cref="IInboxShelf"/> once its owner has called <see cref="Shelve"/>.
/// </remarks>
public sealed class Inbox
{
    /// <summary>What stays in memory. It is more than the contract accepts in the 64 blocks before finality.</summary>
    internal const long KeptBytes = 8 << 20;

    /// <summary>An inbox without messages.</summary>
    public static readonly Inbox Empty = After(0, default);

    private readonly Hash256 _forgottenHash;
    private readonly Newest _newest;
    private readonly IInboxShelf? _shelf;

    private Inbox(ulong forgotten, Hash256 forgottenHash, Newest newest, IInboxShelf? shelf) =>
        (Forgotten, _forgottenHash, _newest, _shelf) = (forgotten, forgottenHash, newest, shelf);

    /// <summary>Number of messages.</summary>
    public ulong Count => _newest.Below + (ulong)_newest.Messages.Count;

    /// <summary>How many of the first messages are counted, and known only by the running hash after them.</summary>
    public ulong Forgotten { get; }

    /// <summary>The running hash after the last message; zero without messages.</summary>
    public Hash256 InHash => HashAt(Count);

    /// <summary>The messages in memory, as <see cref="BytesOf"/> counts them.</summary>
    internal long Bytes => _newest.Bytes;

    /// <summary>The running hash after the first messages.</summary>
    /// <param name="count">How many, from <see cref="Forgotten"/> to <see cref="Count"/>.</param>
    /// <returns>The commitment to them; zero for none.</returns>
    public Hash256 HashAt(ulong count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, Count);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, Forgotten);
        if (count == _newest.Below)
        {
            return _newest.BelowHash;
        }

        return count == Forgotten ? _forgottenHash : Read(count).InHash;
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
            return Read(index).Message;
        }
    }

    /// <summary>An inbox that has forgotten all of its messages.</summary>
    /// <param name="count">How many there are.</param>
    /// <param name="inHash">The running hash after them; zero for none.</param>
    /// <returns>The inbox.</returns>
    public static Inbox After(ulong count, in Hash256 inHash) =>
        new(count, inHash, Newest.After(count, inHash), null);

    /// <summary>Forgets the first messages.</summary>
    /// <param name="count">How many, counted from message 1; at most <see cref="Count"/>.</param>
    /// <returns>The inbox without them.</returns>
    public Inbox Forget(ulong count) =>
        count <= Forgotten ? this : new Inbox(count, HashAt(count), _newest.Without(count), _shelf);

    /// <summary>How many messages a running hash commits to.</summary>
    /// <param name="inHash">The running hash; zero for none.</param>
    /// <returns>The number; null where the hash is not known here: not yet, or no longer.</returns>
    public ulong? CountAt(in Hash256 inHash)
    {
        if (inHash == _forgottenHash)
        {
            return Forgotten;
        }

        if (inHash == _newest.BelowHash)
        {
            return _newest.Below;
        }

        return Find(inHash) is { } index && HashAt(index) == inHash ? index : null;
    }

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

        return new Inbox(Forgotten, _forgottenHash, _newest.With(message, message.HashAfter(InHash)), _shelf);
    }

    /// <summary>The hash that a transaction has in its block.</summary>
    /// <param name="hash">A transaction's hash, or the <see cref="InboxMessage.Alias"/> of a message.</param>
    /// <returns>The hash of the message's transaction for an alias; any other hash as it is.</returns>
    public Hash256 Resolve(in Hash256 hash) =>
        _newest.Indexes.TryGetValue(hash, out ulong index) && Read(index) is var (message, inHash)
        && message.Alias == hash
            ? message.ToTransaction(inHash).Hash
            : _shelf?.Resolve(hash) ?? hash;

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
            (InboxMessage message, Hash256 inHash) = Read(index);
            deposits.Add(message.ToTransaction(inHash));
        }

        return deposits.MoveToImmutable();
    }

    /// <summary>The size of a message's fields.</summary>
    internal static long BytesOf(InboxMessage message) => 256 + message.Data.Length;

    /// <summary>The same with more messages, which are on a shelf. It must have none in memory.</summary>
    /// <param name="shelf">Has the messages.</param>
    /// <param name="count">How many it has with them; above <see cref="Count"/>.</param>
    internal Inbox Through(IInboxShelf shelf, ulong count) =>
        new(Forgotten, _forgottenHash, Newest.After(count, shelf.Read(count).InHash), shelf);

    /// <summary>The same without what is beyond <see cref="KeptBytes"/> in memory, as far as a shelf has it.</summary>
    internal Inbox Shelve(IInboxShelf shelf)
    {
        (ulong count, long bytes) = (_newest.Below, _newest.Bytes);
        while (bytes > KeptBytes)
        {
            bytes -= BytesOf(Read(++count).Message);
        }

        Newest kept = count > _newest.Below && shelf.Has(count, HashAt(count)) ? _newest.Without(count) : _newest;
        return ReferenceEquals(kept, _newest) && shelf == _shelf
            ? this
            : new Inbox(Forgotten, _forgottenHash, kept, shelf);
    }

    private (InboxMessage Message, Hash256 InHash) Read(ulong index) => index > _newest.Below
        ? _newest.Messages[(int)(index - _newest.Below - 1)]
        : Shelf().Read(index);

    /// <summary>The message that may have a running hash.</summary>
    private ulong? Find(Hash256 name)
    {
        if (_newest.Indexes.TryGetValue(name, out ulong index))
        {
            return index;
        }

        return _newest.Below > Forgotten && Shelf().Find(name) is { } found && found > Forgotten
            && found <= _newest.Below
                ? found
                : null;
    }

    /// <summary>The shelf follows L1 and this value does not. A wrong answer could discard a sound block.</summary>
    private IInboxShelf Shelf() => _shelf!.Has(_newest.Below, _newest.BelowHash)
        ? _shelf
        : throw new IOException($"Deposit {_newest.Below} is no longer on disk, because L1 is being read again.");

    /// <summary>The messages in memory.</summary>
    /// <param name="Below">How many messages come before them.</param>
    /// <param name="BelowHash">The running hash after those.</param>
    /// <param name="Messages">Each with the running hash after it.</param>
    /// <param name="Indexes">By running hash, and by alias.</param>
    /// <param name="Bytes">See <see cref="BytesOf"/>.</param>
    private sealed record Newest(
        ulong Below,
        Hash256 BelowHash,
        ImmutableList<(InboxMessage Message, Hash256 InHash)> Messages,
        ImmutableDictionary<Hash256, ulong> Indexes,
        long Bytes)
    {
        public static Newest After(ulong count, Hash256 inHash) =>
            new(count, inHash, [], ImmutableDictionary<Hash256, ulong>.Empty, 0);

        public Newest With(InboxMessage message, Hash256 inHash) => this with
        {
            Messages = Messages.Add((message, inHash)),
            Indexes = Indexes.SetItem(inHash, message.Index).SetItem(message.Alias ?? inHash, message.Index),
            Bytes = Bytes + BytesOf(message),
        };

        /// <summary>Without the messages up to a count.</summary>
        public Newest Without(ulong count)
        {
            if (count <= Below)
            {
                return this;
            }

            (InboxMessage Message, Hash256 InHash)[] old = [.. Messages.Take((int)(count - Below))];
            return new Newest(
                count,
                old[^1].InHash,
                Messages.RemoveRange(0, old.Length),
                Indexes.RemoveRange(old.Select(static one => one.InHash))
                    .RemoveRange(old.Select(static one => one.Message.Alias).OfType<Hash256>()),
                Bytes - old.Sum(static one => BytesOf(one.Message)));
        }
    }
}
