using System.Collections.Immutable;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Views;

namespace Cloud.Replica.Head;

/// <summary>How far a quorum has signed chunks while they were built.</summary>
internal sealed class AttestedFlashblocks(ProofBook proofs)
{
    private readonly SortedDictionary<(ulong Slot, uint Chunk), FlashblockCertificate> _newest = [];

    // The committee can be quicker than the stream: kept until the flashblock is shown here.
    private FlashblockCertificate? _early;

    /// <summary>Takes a certificate.</summary>
    /// <returns>The flashblocks that it is the first to speak for; none where the certified one was not shown here.</returns>
    internal ImmutableArray<Flashblock> Take(FlashblockCertificate certificate)
    {
        (ulong, uint) key = (certificate.Slot, certificate.Chunk);
        ImmutableArray<Flashblock> shown = proofs.FlashblocksOf(certificate.Slot, certificate.Chunk);
        int from = _newest.TryGetValue(key, out FlashblockCertificate? known) ? (int)known.Index + 1 : 0;
        if (certificate.Index >= (uint)shown.Length)
        {
            _early = certificate;
            return [];
        }

        if (certificate.Index < from || shown[(int)certificate.Index].Payload.Diff.BlockHash != certificate.BlockHash)
        {
            return [];
        }

        _newest[key] = certificate;
        return shown[from..((int)certificate.Index + 1)];
    }

    /// <summary>The certificate that came before its flashblock, which is shown now; null for none.</summary>
    internal FlashblockCertificate? TakeEarly(FlashblockPayload shown)
    {
        if (_early is not { } early || (early.Slot, early.Chunk, early.Index) != (shown.Slot, shown.Chunk, shown.Index))
        {
            return null;
        }

        _early = null;
        return early;
    }

    /// <summary>The newest certificate of a chunk; null for none.</summary>
    internal FlashblockCertificate? Find(ulong slot, uint chunk) => _newest.GetValueOrDefault((slot, chunk));

    /// <summary>The chunk was given up.</summary>
    internal void Forget(ulong slot, uint chunk) => _newest.Remove((slot, chunk));

    internal void ForgetThrough(ulong slot)
    {
        while (_newest.Count > 0 && _newest.First().Key is var oldest && oldest.Slot <= slot)
        {
            _newest.Remove(oldest);
        }
    }
}
