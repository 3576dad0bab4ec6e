namespace Cloud.Protocol.Deposits;

/// <summary>The stored messages from L1, of which an <see cref="Inbox"/> reads its older ones. Thread-safe.</summary>
internal interface IInboxShelf
{
    /// <summary>Whether it has a message with that index, and that running hash after it.</summary>
    bool Has(ulong index, Hash256 inHash);

    /// <summary>A message, and the running hash after it.</summary>
    /// <exception cref="IOException">It is missing or damaged.</exception>
    (InboxMessage Message, Hash256 InHash) Read(ulong index);

    /// <summary>The index of the message that has or had a running hash; null for none.</summary>
    ulong? Find(Hash256 inHash);

    /// <summary>The transaction's hash for an <see cref="InboxMessage.Alias"/> of any age; null for none.</summary>
    Hash256? Resolve(Hash256 alias);
}
