using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State.Tries;

namespace Cloud.Execution.State;

/// <summary>Hashed keys of accounts and slots.</summary>
internal static class StateKeys
{
    public static Hash256 OfAddress(in Address address) => Keccak256.Hash(Address.AsSpan(in address));

    /// <summary>Hashes keys eight at once.</summary>
    /// <param name="items">Filled with the keys, each with its place.</param>
    /// <param name="room">Memory of <see cref="Room"/> bytes to work in.</param>
    public ref struct Batch(Span<TrieItem> items, Span<byte> room)
    {
        /// <summary>How much memory it needs, in bytes.</summary>
        public const int Room = Keccak256Batch.MaxCount * Keccak256.Rate;

        private readonly Span<TrieItem> _items = items;
        private readonly Span<byte> _messages = room;
        private int _count;
        private int _done;
        private int _length;

        public void Add(in Address address) => Add(Address.AsSpan(in address));

        public void Add(in UInt256 slot)
        {
            Span<byte> bytes = stackalloc byte[UInt256.Length];
            slot.WriteBigEndian(bytes);
            Add(bytes);
        }

        /// <summary>Hashes what is left over, and sorts the items by key.</summary>
        public void Finish()
        {
            Flush();
            _items.Sort();
        }

        private void Flush()
        {
            Span<int> lengths = stackalloc int[Keccak256Batch.MaxCount];
            lengths = lengths[.._count];
            lengths.Fill(_length);
            Span<Hash256> digests = stackalloc Hash256[Keccak256Batch.MaxCount];
            Keccak256Batch.Hash(_messages, Keccak256.Rate, lengths, digests);
            for (int i = 0; i < _count; i++)
            {
                _items[_done] = new TrieItem(digests[i], _done);
                _done++;
            }

            _count = 0;
        }

        private void Add(scoped ReadOnlySpan<byte> key)
        {
            _length = key.Length;
            key.CopyTo(_messages[(_count * Keccak256.Rate)..]);
            if (++_count == Keccak256Batch.MaxCount)
            {
                Flush();
            }
        }
    }

    public static Hash256 OfSlot(in UInt256 slot)
    {
        Span<byte> bytes = stackalloc byte[UInt256.Length];
        slot.WriteBigEndian(bytes);
        return Keccak256.Hash(bytes);
    }
}
