using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Pool;
using static System.FormattableString;

namespace Cloud.Execution.Ordering;

/// <summary>Executes a builder's frames, and hands the valid ones to their session. For one thread at a time.</summary>
/// <remarks>It runs beside the chunk's own execution, so a wrong or slow frame never holds up a signature.</remarks>
public sealed class FrameCheck(BuilderSession session, ulong payloadId, SenderCache senders) : IDisposable
{
    private readonly DraftChunk _draft = new(session.Plan);
    private readonly TransactionRules _rules = new() { ChainId = session.Plan.Context.Chain.ChainId };
    private ulong _next;

    /// <summary>Takes the next frame of the stream. A wrong one ends the session.</summary>
    public void Take(BuilderFrame frame)
    {
        List<(Transaction, Address)> added = [];
        if (frame.PayloadId != payloadId)
        {
            session.Ignore(new(BuilderFaultKind.OtherPayload, Invariant($"a frame of 0x{frame.PayloadId:x16} came")));
        }
        else if (frame.Index < _next)
        {
            session.Ignore(new(BuilderFaultKind.Repeat, Invariant($"frame {frame.Index} came again")));
        }
        else if ((CheckPlace(frame) ?? Execute(frame, added) ?? Compare(frame)) is { } fault)
        {
            session.Fail(fault);
        }
        else
        {
            _next++;
            session.Accept(added);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _draft.Dispose();

    private BuilderFault? CheckPlace(BuilderFrame frame)
    {
        ChunkContext block = session.Plan.Context;
        IEnumerable<Bytes> deposits = block.Deposits.Select(static deposit => deposit.Raw);
        return frame.Index > _next ? new(BuilderFaultKind.Gap, Invariant($"frame {frame.Index} came before {_next}"))
            : frame.Index > 0 ? null
            : frame.Base != block.ToBase() ? new(BuilderFaultKind.WrongBase, "frame 0 differs from the attributes")
            : !frame.Transactions.Take(block.Deposits.Length).SequenceEqual(deposits)
                ? new(BuilderFaultKind.WrongDeposits, "frame 0 does not begin with the attributes' transactions")
            : null;
    }

    private BuilderFault? Execute(BuilderFrame frame, List<(Transaction, Address)> added)
    {
        foreach (Bytes raw in frame.Transactions.Skip(frame.Index == 0 ? session.Plan.Context.Deposits.Length : 0))
        {
            session.Stopped.ThrowIfCancellationRequested();
            TransactionDecoding decoding = Transaction.Decode(raw.Span, _rules);
            if (decoding is not TransactionDecoding.Decoded { Transaction: var transaction })
            {
                return new(BuilderFaultKind.InvalidTransaction, ((TransactionDecoding.Refused)decoding).Reason.Message);
            }

            if (!senders.TryGetSender(transaction, out Address sender))
            {
                return new(BuilderFaultKind.InvalidTransaction, $"{transaction.Hash} has an invalid signature");
            }

            if (_draft.TryAdd(transaction, in sender, session.Plan.Limits) is { } fault)
            {
                return fault;
            }

            added.Add((transaction, sender));
        }

        return null;
    }

    private BuilderFault? Compare(BuilderFrame frame) =>
        frame.HasClaims && _draft.Close() is var part && frame.FindDifference(part.Header, part.Hash) is { } field
            ? new(BuilderFaultKind.WrongRoot, Invariant($"frame {frame.Index} has a wrong {field}"))
            : null;
}
