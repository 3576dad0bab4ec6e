using Cloud.Ethereum.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Batches;

/// <summary>The rules for one batch and for one certificate, the cheapest first. Null means that none is broken. Safe for several threads.</summary>
public sealed class BatchValidator(SigningDomains domains, ConsensusTimetable timetable, BatchRules rules)
{
    private readonly TransactionRules _transactions = new() { ChainId = domains.Context.ChainId };

    /// <summary>The rollup's values.</summary>
    public BatchRules Rules => rules;

    /// <summary>The members' keys for aggregates.</summary>
    public BlsAggregation Bls { get; } = new(domains, rules.BlsKeys);

    /// <summary>The rules for lists of certificates.</summary>
    public ListRules Lists => field ??= new(domains, timetable, rules, Bls);

    /// <summary>Whether a member may fetch a batch in order to sign it.</summary>
    /// <param name="proposal">The producer's request.</param>
    /// <param name="committee">The committee of its slot; null where that is not known.</param>
    /// <param name="now">The present.</param>
    public BatchRefusal? Validate(BatchProposal proposal, Committee? committee, DateTimeOffset now) =>
        proposal.Context != domains.Context ? new BatchRefusal(BatchFault.OtherRollup, $"it is of chain {proposal.Context.ChainId}, rollup {proposal.Context.Rollup}")
        : Validate(proposal.Header, committee, now) ?? RefuseLateList(proposal.Header, now)
            ?? (domains.TryRecover(proposal.Header.Proposal, proposal.Signature, out Address signer) && signer == proposal.Header.Producer
                ? null
                : new BatchRefusal(BatchFault.ProducerSignatureInvalid, $"{proposal.Header.Producer} did not sign it"));

    /// <summary>Whether a certificate holds.</summary>
    /// <param name="certificate">The certificate.</param>
    /// <param name="committee">The committee of its slot, which may be of an earlier epoch; null where that is not known.</param>
    /// <param name="now">The present.</param>
    public BatchRefusal? Validate(BatchCertificate certificate, Committee? committee, DateTimeOffset now) =>
        Validate(certificate.Header, committee, now) ?? certificate.Check(domains, committee!, Bls);

    /// <summary>Whether what was fetched is the batch, and may be stored. Senders, nonces and balances are for whoever executes it.</summary>
    public BatchRefusal? Validate(Batch batch, BatchHeader wanted)
    {
        if (batch.Header != wanted)
        {
            return new BatchRefusal(BatchFault.ReferenceMismatch, $"{batch.Header.Hash} came for {wanted.Hash}");
        }

        UInt128 gas = 0;
        for (int i = 0; i < batch.Transactions.Length; i++)
        {
            TransactionDecoding decoding = Transaction.Decode(batch.Transactions[i].Span, _transactions);
            if (decoding is TransactionDecoding.Refused refused)
            {
                return new BatchRefusal(BatchFault.Malformed, $"transaction {i}: {refused.Reason.Message}");
            }

            gas += ((TransactionDecoding.Decoded)decoding).Transaction.GasLimit;
        }

        return wanted.Load is { } load && load.Gas == gas && load.Count == batch.Transactions.Length
            ? null
            : new BatchRefusal(
                BatchFault.Misdeclared,
                $"it declares {wanted.Load?.Gas} gas in {wanted.Load?.Count} transactions, "
                    + $"and has {gas} in {batch.Transactions.Length}");
    }

    /// <summary>No chunk that executes it could arrive in time.</summary>
    private BatchRefusal? RefuseLateList(BatchHeader header, DateTimeOffset now) =>
        header.Listing is not null
        && now > timetable.BetweenOperators.ReceiveDeadline(header.Round.Slot) + ConsensusTimetable.ClockTolerance
            ? new BatchRefusal(BatchFault.Expired, $"the receive deadline of slot {header.Round.Slot} has passed")
            : null;

    private BatchRefusal? Validate(BatchHeader header, Committee? committee, DateTimeOffset now)
    {
        if (header.Terms is not BatchTerms.Load)
        {
            return header.Terms is null
                ? new BatchRefusal(BatchFault.Misdeclared, "it declares no gas")
                : Lists.Validate(header, committee, now);
        }

        BatchRound round = header.Round;
        BatchRound newest = rules.RoundAt(now + ConsensusTimetable.ClockTolerance, timetable);
        if (header.Length == 0 || header.Length > rules.MaxBytes)
        {
            return new BatchRefusal(BatchFault.Malformed, $"{header.Length} bytes; from 1 to {rules.MaxBytes} are allowed");
        }

        if (round.Index >= timetable.Timing.Slot / rules.Interval)
        {
            return new BatchRefusal(BatchFault.Misaligned, $"a slot has no round {round.Index}");
        }

        if (round.IsAfter(newest))
        {
            return new BatchRefusal(BatchFault.TooFarAhead, $"round {round.Index} of slot {round.Slot} has not begun");
        }

        ulong last = rules.ExpiryOf(round, timetable);
        ulong interval = (ulong)rules.Interval.TotalMilliseconds;
        return header.Expiry % interval != last % interval ? new BatchRefusal(BatchFault.Misaligned, $"its expiry is no multiple of {interval} ms after its round")
            : header.Expiry < (ulong)now.ToUnixTimeMilliseconds() ? new BatchRefusal(BatchFault.Expired, $"it expired at {header.Expiry}")
            : header.Expiry > last ? new BatchRefusal(BatchFault.TooFarAhead, $"it may live until {last}, not until {header.Expiry}")
            : committee is null ? BatchRefusal.NoCommittee(round.Slot)
            : committee.IndexOf(header.Producer) < 0 ? new BatchRefusal(BatchFault.ProducerNotInCommittee, $"{header.Producer} is no member in slot {round.Slot}")
            : null;
    }
}
