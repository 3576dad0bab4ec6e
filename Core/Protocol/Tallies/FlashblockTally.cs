using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Tallies;

/// <summary>Collects the committee's signatures on a chunk under construction. Each speaks for all flashblocks up to its own, so that only the newest count. Not safe for several threads.</summary>
/// <param name="context">The rollup.</param>
/// <param name="slot">The slot.</param>
/// <param name="producer">Who produces the chunk.</param>
/// <param name="chunk">Index of the chunk in the slot.</param>
/// <param name="committee">The committee of the slot's epoch.</param>
public sealed class FlashblockTally(SigningContext context, ulong slot, Address producer, uint chunk, Committee committee)
{
    /// <summary>Silos may be a few flashblocks apart; what is further behind will be certified by a later one.</summary>
    private const int MaxOpen = 16;

    private readonly SortedDictionary<(uint Index, Hash256 Block), Dictionary<int, Signature>> _open = [];

    /// <summary>The newest certificate; null before the first one.</summary>
    public FlashblockCertificate? Newest { get; private set; }

    /// <summary>Adds signatures that were recovered.</summary>
    /// <param name="index">Index of the flashblock.</param>
    /// <param name="blockHash">What was signed.</param>
    /// <param name="signatures">Each with who it recovers to; those of others than members are left out.</param>
    /// <returns>The certificate that came of it; null for none.</returns>
    public FlashblockCertificate? Add(uint index, in Hash256 blockHash, ReadOnlySpan<(Address Signer, Signature Signature)> signatures)
    {
        if (Newest?.Index >= index)
        {
            return null;
        }

        if (!_open.TryGetValue((index, blockHash), out Dictionary<int, Signature>? known))
        {
            _open.Add((index, blockHash), known = []);
            if (_open.Count > MaxOpen)
            {
                _open.Remove(_open.First().Key);
            }
        }

        foreach ((Address signer, Signature signature) in signatures)
        {
            if (committee.IndexOf(signer) is >= 0 and var position)
            {
                known.TryAdd(position, signature);
            }
        }

        if (known.Count < committee.Quorum)
        {
            return null;
        }

        Newest = new FlashblockCertificate(context, slot, producer, chunk, index, blockHash, SignerSet.Of(known, committee.Quorum));
        foreach ((uint Index, Hash256 Block) old in _open.Keys.Where(key => key.Index <= index).ToArray())
        {
            _open.Remove(old);
        }

        return Newest;
    }
}
