using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Ethereum.Crypto;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Ports;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Network.Pulls;

/// <summary>Pulls from peers, and checks each answer by its signatures or its hash. Thread-safe.</summary>
internal sealed class PeerPulls(PullClient client, GossipRules rules, IBlobShelf blobs, CancellationToken stopped)
{
    // A certificate, the chunk of the peer's chain, and the three that its pool can have.
    private const int MaxChunkItems = 5;

    /// <summary>Whether a chunk's certificate is known, and the proposal that it names.</summary>
    internal static bool IsCertified(ChunkSnapshot? chunk) => chunk is { Certificate.ChunkHash: var certified }
        && chunk.Proposals.Any(proposal => proposal.Header.Hash == certified && proposal.Signature != default);

    /// <summary>Adds messages to what is known of a chunk's position. The certified proposal comes first.</summary>
    internal static ChunkSnapshot Merge(
        ChunkSnapshot known, IEnumerable<ChunkProposal> proposals, IEnumerable<ChunkCertificate> certificates)
    {
        ChunkCertificate? certificate = known.Certificate ?? certificates.FirstOrDefault();
        return known with
        {
            Certificate = certificate,
            Proposals =
            [
                .. known.Proposals.Concat(proposals).OrderBy(static chunk => chunk.Signature == default)
                    .DistinctBy(static chunk => chunk.Header.Hash)
                    .OrderBy(chunk => chunk.Header.Hash != certificate?.ChunkHash),
            ],
        };
    }

    /// <summary>Adds what peers have at a chunk's position.</summary>
    internal async Task<ChunkSnapshot> PullChunkAsync(ulong slot, uint index, ChunkSnapshot known)
    {
        await AskAsync(new PeerRequest(RequestKind.Chunk, slot, index), MaxChunkItems, items =>
        {
            if (items.Exists(item => (item.Key.Slot, item.Key.Chunk) != (slot, index)))
            {
                return AnswerUse.Invalid;
            }

            known = Merge(known, Of<ChunkProposal>(items), Of<ChunkCertificate>(items));
            return IsCertified(known) ? AnswerUse.Enough : AnswerUse.Partial;
        });
        return known;
    }

    /// <summary>The chunks of a checkpoint, without transactions; null if no peer has one of them.</summary>
    /// <remarks>Their hashes come first, because a proposer can sign any number of headers for one block.</remarks>
    internal async Task<ImmutableArray<ChunkProposal>?> PullCheckpointAsync(CheckpointHeader checkpoint)
    {
        Hash256[]? named = null;
        await client.AskAsync(new(RequestKind.ChunkHashes, checkpoint.Slot, checkpoint.Chunks), items =>
        {
            if (items.Any(static item => item.Length != Hash256.Length))
            {
                return new(AnswerUse.Invalid);
            }

            Hash256[] hashes = [.. items.Select(static item => new Hash256(item))];
            Hash256[][] forms =
                hashes is [.. var inner, var open, var last] ? [[.. inner, open], [.. inner, last]] : [];
            named = Array.Find(forms, form => checkpoint.CommitsTo(form));
            return new(named is null ? AnswerUse.Partial : AnswerUse.Enough);
        });
        ChunkProposal?[] chunks = await Task.WhenAll(
            named?.Select((hash, index) => PullChunkAsync(checkpoint.Slot, (uint)index, hash)) ?? []);
        return named is null || chunks.Contains(null) ? null : [.. chunks.OfType<ChunkProposal>()];
    }

    internal async Task<ChunkPosition?> FindBlockAsync(Hash256 block) =>
        await PullOneAsync<ChunkProposal>(
            new(RequestKind.Block) { Hashes = [block] },
            chunk => chunk.Header.Block.ComputeHash() == block && rules.IsInPlace(chunk.Header))
            is ({ Header: var header }, _)
            ? new ChunkPosition(header.Slot, header.Index)
            : null;

    internal Task<(LockCertificate? Found, bool IsAnswered)> PullLockAsync(ulong slot) =>
        PullOneAsync<LockCertificate>(new(RequestKind.Lock, slot), held => held.Checkpoint.Slot == slot);

    internal async Task<Flashblock?> PullFlashblockAsync(ulong slot, uint chunk, Hash256 block) =>
        (await PullOneAsync<Flashblock>(
            new(RequestKind.Flashblocks, slot, chunk) { Hashes = [block] },
            one => (one.Payload.Slot, one.Payload.Chunk, one.Payload.Diff.BlockHash) == (slot, chunk, block))).Found;

    internal async Task<ImmutableArray<Flashblock>> PullFlashblocksAsync(ulong slot, uint chunk, uint from)
    {
        ImmutableArray<Flashblock> found = [];
        await AskAsync(new PeerRequest(RequestKind.Flashblocks, slot, chunk, from), PeerFrame.MaxItems, items =>
        {
            if (items.Where((item, i) => item.Key != new GossipKey(GossipTopic.Flashblock, slot, chunk, from + (uint)i))
                .Any())
            {
                return AnswerUse.Invalid;
            }

            found = [.. Of<Flashblock>(items)];
            return found.IsEmpty ? AnswerUse.Partial : AnswerUse.Enough;
        });
        return found;
    }

    /// <summary>Fills the gaps in a list of transactions, as far as one answer goes. A missing one is empty.</summary>
    internal async Task<ImmutableArray<byte[]>> PullBodiesAsync(
        ulong slot, uint chunk, ImmutableArray<Hash256> hashes, ImmutableArray<byte[]> known)
    {
        Dictionary<Hash256, byte[]> bodies = [];
        for (int i = 0; i < known.Length; i++)
        {
            bodies[hashes[i]] = known[i];
        }

        ImmutableArray<Hash256> asked =
            [.. hashes.Where(hash => bodies.GetValueOrDefault(hash, []).Length == 0).Take(PeerFrame.MaxItems)];
        HashSet<Hash256> missing = [.. asked];
        if (missing.Count > 0)
        {
            await client.AskAsync(new(RequestKind.Bodies, slot, chunk) { Hashes = asked }, items => new(Take(items)));
        }

        return [.. hashes.Select(hash => bodies.GetValueOrDefault(hash, []))];

        AnswerUse Take(ImmutableArray<byte[]> items)
        {
            long bytes = 0;
            foreach (byte[] body in items)
            {
                Hash256 hash = Keccak256.Hash(body);
                if (missing.Remove(hash))
                {
                    bodies[hash] = body;
                    bytes += body.Length;
                }
                else if (!bodies.ContainsKey(hash))
                {
                    return AnswerUse.Invalid;
                }
            }

            return missing.Count == 0 || bytes >= PeerFrame.TargetBytes ? AnswerUse.Enough : AnswerUse.Partial;
        }
    }

    /// <summary>Puts the blobs that the blob store lacks into it; false if no peer has one of them.</summary>
    internal async Task<bool> PullBlobsAsync(LockedBlobs named)
    {
        foreach (Hash256 hash in named.VersionedHashes)
        {
            bool isKept = await blobs.FindAsync(hash, stopped) is not null;
            _ = isKept || await client.AskAsync(new(RequestKind.Blob) { Hashes = [hash] }, async items =>
            {
                isKept = items is [var blob] && await blobs.AddAsync(hash, blob, stopped);
                return isKept ? AnswerUse.Enough : items.IsEmpty ? AnswerUse.Partial : AnswerUse.Invalid;
            });
            if (!isKept)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The batch or list with a hash; null if no peer serves it.</summary>
    internal async Task<Batch?> PullBatchAsync(SigningContext context, Hash256 hash)
    {
        Batch? found = null;
        await client.AskAsync(new(RequestKind.Batch) { Hashes = [hash] }, items =>
        {
            found = items is [var encoded] && GossipItem.Read<Batch>(encoded) is { Header.Terms: not null } batch
                && (batch.Context, batch.Header.Hash) == (context, hash) ? batch : null;
            return new(found is not null ? AnswerUse.Enough : items.IsEmpty ? AnswerUse.Partial : AnswerUse.Invalid);
        });
        return found;
    }

    /// <summary>Each peer's newest list of a slot, unchecked; null if no member or dialed peer answers.</summary>
    internal async Task<Batch[]?> PullNewestListsAsync(SigningContext context, ulong slot)
    {
        List<Batch> found = [];
        PeerRequest request = new(RequestKind.Batch) { Hashes = [BatchList.NewestOf(slot)], IsPoll = true };
        bool isAnswered = await client.AskAsync(request, items =>
        {
            if (items is [var encoded] && GossipItem.Read<Batch>(encoded) is { Header.Listing: not null } list
                && (list.Context, list.Header.Round.Slot) == (context, slot))
            {
                found.Add(list);
                return new(AnswerUse.Partial);
            }

            return new(items.IsEmpty ? AnswerUse.Partial : AnswerUse.Invalid);
        });
        return isAnswered ? [.. found] : null;
    }

    private static IEnumerable<T> Of<T>(List<GossipItem> items) =>
        items.Select(static item => item.Message).OfType<T>();

    /// <summary>The chunk with a hash. It has its proposer's signature if any peer has that.</summary>
    private async Task<ChunkProposal?> PullChunkAsync(ulong slot, uint index, Hash256 hash)
    {
        ChunkProposal? found = null;
        await AskAsync(new PeerRequest(RequestKind.Chunk, slot, index), MaxChunkItems, items =>
        {
            found = Of<ChunkProposal>(items).Where(chunk => (chunk.Header.Slot, chunk.Header.Index) == (slot, index))
                .SelectMany(static chunk => (ChunkProposal[])[chunk.WithLast(false), chunk.WithLast(true)])
                .Where(chunk => chunk.Header.Hash == hash).MaxBy(static chunk => chunk.Signature != default) ?? found;
            return found is not null && found.Signature != default ? AnswerUse.Enough : AnswerUse.Partial;
        });
        return found;
    }

    private async Task<(T? Found, bool IsAnswered)> PullOneAsync<T>(PeerRequest request, Func<T, bool> isWanted)
        where T : class
    {
        T? found = null;
        bool isAnswered = await AskAsync(request, maxItems: 1, items =>
        {
            found = Of<T>(items).FirstOrDefault(isWanted);
            return found is not null ? AnswerUse.Enough : items.Count == 0 ? AnswerUse.Partial : AnswerUse.Invalid;
        });
        return (found, isAnswered);
    }

    /// <summary>Asks for signed messages. An answer ends before the first one that cannot be checked here.</summary>
    private Task<bool> AskAsync(PeerRequest request, int maxItems, Func<List<GossipItem>, AnswerUse> take) =>
        client.AskAsync(request, async wires =>
        {
            List<GossipItem> items = [];
            foreach (byte[] wire in wires.Take(maxItems))
            {
                // An adopted chunk may have no signature. Whoever uses one compares it with a checkpoint's header.
                if (GossipItem.Decode(wire) is not { } item
                    || (request.Kind == RequestKind.Chunk && item.Message is ChunkProposal { Bodies: null } chunk
                        && chunk.Signature == default ? (item, null) : await rules.VerifyAsync(item))
                    is not (var valid, null))
                {
                    return AnswerUse.Invalid;
                }

                if (valid is null)
                {
                    break;
                }

                items.Add(valid);
            }

            return take(items);
        });
}
