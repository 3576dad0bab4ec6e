using System.Collections.Immutable;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>What the committee votes on in a view: the chain as it is after that view.</summary>
/// <remarks>
/// It names chunks by checkpoint headers. The header of a slot that goes on is that of the slot's chunks so far, so the
/// newest final header of a closed slot is the one that goes to L1.
/// </remarks>
internal sealed class Proposal
{
    /// <summary>The most earlier slots of which a proposal adopts chunks.</summary>
    internal const int MaxAdopted = 2;

    private Proposal(
        ViewId view, ViewId? previous, Hash256 basis, ImmutableArray<CheckpointHeader> checkpoints, bool isLast)
    {
        (View, Previous, Base, Checkpoints, IsLast) = (view, previous, basis, checkpoints, isLast);
        Hash = MessageWriting.ToHash(Write);
    }

    internal ViewId View { get; }

    /// <summary>The view of the proposal that it extends; null for a checkpoint that is locked or on L1.</summary>
    internal ViewId? Previous { get; }

    /// <summary>The checkpoint below <see cref="Checkpoints"/>; zero for genesis.</summary>
    internal Hash256 Base { get; }

    /// <summary>The checkpoints that get chunks, oldest first. Those of earlier slots are adopted.</summary>
    internal ImmutableArray<CheckpointHeader> Checkpoints { get; }

    /// <summary>Whether it ends its slot. One without a chunk of its own always does.</summary>
    internal bool IsLast { get; }

    internal Hash256 Hash { get; }

    /// <summary>The newest checkpoint of its chain.</summary>
    internal Hash256 Head => Checkpoints is [.., var newest] ? newest.Hash : Base;

    /// <summary>The first view that can follow it.</summary>
    internal ViewId Next => IsLast ? new ViewId(View.Slot + 1, 0) : View with { Index = View.Index + 1 };

    /// <summary>Whether its checkpoints fit its view and each other. No other one decodes.</summary>
    internal bool IsWellFormed => !(Previous >= View) && View.Slot < long.MaxValue
        && Checkpoints.Count(header => header.Slot != View.Slot) <= (View.Index == 0 ? MaxAdopted : 0)
        && Checkpoints.Zip(Checkpoints.Skip(1))
            .All(static pair => pair.Second.Parent == pair.First.Hash && pair.Second.Slot > pair.First.Slot)
        && Checkpoints switch
        {
            [] => IsLast,
            [var first, ..] when first.Parent != Base => false,
            [.., var own] when own.Slot == View.Slot => own.Chunks == View.Index + 1,
            [.., var adopted] => adopted.Slot < View.Slot && IsLast,
        };

    /// <summary>A proposal that adds chunks.</summary>
    internal static Proposal Of(
        ViewId view, ViewId? previous, ImmutableArray<CheckpointHeader> checkpoints, bool isLast) =>
        new(view, previous, checkpoints[0].Parent, checkpoints, isLast);

    /// <summary>A proposal that only ends its slot, on a checkpoint.</summary>
    internal static Proposal Empty(ViewId view, ViewId? previous, Hash256 head) => new(view, previous, head, [], true);

    /// <summary>What a vote or a commit signs. The contracts take two of one view as equivocation.</summary>
    internal Statement StatementOf(AttestationKind kind, Address proposer) =>
        new(Duty.ChunkAttestation(View.Slot, proposer, View.Index, kind), Hash);

    internal static Proposal? Read(ref FieldReader outer)
    {
        FieldReader fields = outer.List("proposal");
        ViewId view = new(fields.UInt64("slot"), fields.UInt32("index"));
        FieldReader before = fields.List("previous");
        ViewId? previous = before.IsAtEnd ? null : new ViewId(before.UInt64("slot"), before.UInt32("index"));
        before.End("previous");
        Hash256 basis = fields.Hash("base");
        FieldReader list = fields.List("checkpoints");
        List<CheckpointHeader> checkpoints = [];
        while (!list.IsAtEnd && checkpoints.Count <= MaxAdopted && CheckpointHeader.Read(ref list) is { } header)
        {
            checkpoints.Add(header);
        }

        list.End("checkpoints");
        bool isLast = fields.Boolean("last");
        fields.End("proposal");
        if (fields.Failed)
        {
            return null;
        }

        Proposal proposal = new(view, previous, basis, [.. checkpoints], isLast);
        if (!proposal.IsWellFormed)
        {
            fields.Refuse(new DecodeRefusal.Inconsistent("a proposal's checkpoints fit its view and each other"));
            return null;
        }

        return proposal;
    }

    internal void Write(RlpWriter writer)
    {
        int proposal = writer.BeginList();
        writer.Write(View.Slot);
        writer.Write((ulong)View.Index);
        int before = writer.BeginList();
        if (Previous is { } previous)
        {
            writer.Write(previous.Slot);
            writer.Write((ulong)previous.Index);
        }

        writer.EndList(before);
        writer.Write(Base);
        int list = writer.BeginList();
        foreach (CheckpointHeader header in Checkpoints)
        {
            header.Write(writer);
        }

        writer.EndList(list);
        writer.Write(IsLast ? 1UL : 0UL);
        writer.EndList(proposal);
    }
}
