using System.Collections.Immutable;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>What a batch's header declares about its content. The header signs their hash.</summary>
public abstract record BatchTerms
{
    // A frontier names the producers of a lifetime, which can span several committees.
    private const int MaxFrontier = 4 * Committee.MaxSize;

    /// <summary>Most bytes of the encoding.</summary>
    internal const int MaxLength = 128 + (MaxFrontier * 40);

    private BatchTerms()
    {
    }

    internal Hash256 ComputeHash() => MessageWriting.ToHash(Write);

    /// <summary>Reads the optional last field of a message.</summary>
    internal static BatchTerms? Read(ref FieldReader outer)
    {
        if (outer.IsAtEnd)
        {
            return null;
        }

        FieldReader fields = outer.List("terms");
        BatchTerms terms = fields.Boolean("isList")
            ? new Listing(fields.UInt32("height"), fields.Hash("batchesHash"), ReadFrontier(ref fields))
            : new Load(fields.Hash("anchorsHash"), fields.UInt64("gas"), fields.UInt32("count"));
        fields.End("terms");
        return fields.Failed ? null : terms;
    }

    internal void Write(RlpWriter writer)
    {
        int terms = writer.BeginList();
        writer.Write(this is Listing ? 1UL : 0UL);
        if (this is Listing listing)
        {
            writer.Write((ulong)listing.Height);
            writer.Write(listing.BatchesHash);
            int frontier = writer.BeginList();
            foreach ((Address producer, BatchRound round) in listing.Frontier)
            {
                writer.Write(producer);
                writer.Write(round.Slot);
                writer.Write((ulong)round.Index);
            }

            writer.EndList(frontier);
        }
        else if (this is Load load)
        {
            writer.Write(load.AnchorsHash);
            writer.Write(load.Gas);
            writer.Write((ulong)load.Count);
        }

        writer.EndList(terms);
    }

    private static ImmutableArray<(Address, BatchRound)> ReadFrontier(ref FieldReader outer)
    {
        List<(Address, BatchRound)> frontier = [];
        FieldReader fields = outer.List("frontier");
        while (!fields.IsAtEnd && frontier.Count < MaxFrontier)
        {
            frontier.Add((fields.Address("producer"), new BatchRound(fields.UInt64("slot"), fields.UInt32("round"))));
        }

        fields.End("frontier");
        return [.. frontier];
    }

    /// <summary>The terms of a batch of transactions. A proposer fills a block by them, without the bodies.</summary>
    /// <param name="AnchorsHash">Keccak-256 of <see cref="Batch.Anchors"/>, one after the other.</param>
    /// <param name="Gas">The sum of the transactions' gas limits.</param>
    /// <param name="Count">How many transactions there are.</param>
    public sealed record Load(Hash256 AnchorsHash, ulong Gas, uint Count) : BatchTerms;

    /// <summary>The terms of a <see cref="BatchList"/>.</summary>
    /// <param name="Height">Its place among the accepted lists of its slot, from 0.</param>
    /// <param name="BatchesHash">Keccak-256 of the hashes of the listed batches, one after the other.</param>
    /// <param name="Frontier">Each producer's newest round that this list or an ancestor has, by address.</param>
    public sealed record Listing(
        uint Height, Hash256 BatchesHash, ImmutableArray<(Address Producer, BatchRound Round)> Frontier) : BatchTerms
    {
        /// <summary>Whether a batch is listed already, or a later one of its producer is.</summary>
        public bool HasPassed(BatchHeader batch) =>
            Frontier.Any(newest => newest.Producer == batch.Producer && !batch.Round.IsAfter(newest.Round));
    }
}
