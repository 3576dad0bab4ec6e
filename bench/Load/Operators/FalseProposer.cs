using System.Collections.Concurrent;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Messages;

namespace Cloud.Load.Operators;

/// <summary>Taps that sign with a member's key, so that others see it misbehave in one slot of its own.</summary>
/// <remarks>The product has no setting that makes a node lie, so the member's own process stays honest.</remarks>
internal sealed class FalseProposer(Installation member, ulong slot, SigningDomains domains)
{
    private readonly ConcurrentDictionary<Address, bool> _attesters = [];
    private volatile ChunkProposal? _forged;
    private volatile bool _isCertified;

    /// <summary>Whether the forged chunk has gone out.</summary>
    internal bool HasForged => _forged is not null;

    /// <summary>Whether any link has carried a certificate of the slot with the wrong state root.</summary>
    internal bool IsCertified => _isCertified;

    /// <summary>All whose attestation of the chunk with the wrong state root any link has carried.</summary>
    internal ICollection<Address> Attesters => _attesters.Keys;

    /// <summary>Others get only the slot's first chunk, with another state root, and a vote for it.</summary>
    internal IEnumerable<GossipItem> WithWrongRoot(Installation from, Installation to, GossipItem item)
    {
        if (item.Key.Slot != slot || item.Key.Topic > GossipTopic.Lock)
        {
            return [item];
        }

        if (from != member)
        {
            Observe(item);

            // With the forged chunk beside its own, the member's node would have evidence against its key.
            return to == member ? [] : [item];
        }

        if (item.Message is not ChunkProposal { Header: { Index: 0 } it } genuine)
        {
            return [];
        }

        BlockHeader block = it.Block with { StateRoot = Keccak256.Hash(it.Block.StateRoot.ToArray()) };
        ChunkHeader wrong = new(slot, it.Producer, 0, it.IsLast, it.InHash, block, it.Transactions);
        ChunkProposal forged = _forged = Sign(genuine, wrong);
        ChunkAttestation vote =
            new(forged.Context, slot, it.Producer, 0, AttestationKind.Executed, wrong.Hash, default, forged.Signature);
        return [GossipItem.Of(forged), GossipItem.Of(vote with { Signature = Sign(vote.Statement) })];
    }

    /// <summary>The slot's second chunk goes out behind another first chunk, which claims to end the slot.</summary>
    internal IEnumerable<GossipItem> WithTwin(Installation from, Installation _, GossipItem item)
    {
        if (from != member || item.Key.Slot != slot || item.Message is not ChunkProposal chunk)
        {
            return [item];
        }

        if (chunk.Header.Index == 0)
        {
            _forged ??= Sign(chunk, chunk.Header.WithLast(!chunk.Header.IsLast));
        }

        return chunk.Header.Index == 1 && _forged is { } twin ? [GossipItem.Of(twin), item] : [item];
    }

    private void Observe(GossipItem item)
    {
        if (item.Message is ChunkAttestation vote && domains.TryRecover(vote.Statement, vote.Signature, out Address by))
        {
            _attesters[by] = true;
        }
        else if (item.Key.Topic >= GossipTopic.ChunkCertificate)
        {
            _isCertified = true;
        }
    }

    private ChunkProposal Sign(ChunkProposal genuine, ChunkHeader header) =>
        new(genuine.Context, header, Sign(header.Statement), genuine.Bodies);

    private Signature Sign(Statement statement) => Secp256k1.Sign(member.Keys.Validators[0], domains.Digest(statement));
}
