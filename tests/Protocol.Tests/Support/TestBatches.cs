using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Tests.Support;

/// <summary>Batches of a test rollup in slot 3, with real signatures.</summary>
internal sealed class TestBatches
{
    internal TestBatches(int members = 4, BatchScheme scheme = BatchScheme.Ecdsa)
    {
        Rollup = new TestRollup(members);
        Rules = new BatchRules { MaxBytes = 1000, ProducerBudget = 1000, BlsKeys = scheme == BatchScheme.Bls ? [.. Members.Select(KeyOf)] : [] };
        Validator = new BatchValidator(Rollup.Domains, Timetable, Rules);
    }

    internal TestRollup Rollup { get; }

    internal BatchRules Rules { get; }

    internal BatchValidator Validator { get; }

    internal ConsensusTimetable Timetable => Rollup.Timetable.Consensus;

    internal ImmutableArray<Address> Members => Rollup.Committee.Members;

    /// <summary>The start of round 0.</summary>
    internal DateTimeOffset Now => Timetable.FrameStart(3);

    internal Bytes Transfer(ulong nonce) =>
        new TransactionFields { ChainId = Rollup.Context.ChainId, Nonce = nonce, GasLimit = 21_000, MaxFeePerGas = 10, To = Rollup.Outsider }.Sign(TestRollup.Digest("user").ToArray()).Raw;

    internal Batch Make(ImmutableArray<Bytes>? transactions = null, uint round = 0, Address? producer = null, long laterMs = 0) =>
        new(Rollup.Context, new BatchRound(3, round), producer ?? Members[0], (ulong)((long)Rules.ExpiryOf(new BatchRound(3, round), Timetable) + laterMs), transactions ?? [Transfer(0)], [], 21_000 * (ulong)(transactions?.Length ?? 1));

    internal BatchProposal Propose(Batch batch, Address? signer = null) => new(batch.Context, batch.Header, Rollup.Sign(signer ?? batch.Header.Producer, batch.Header.Proposal));

    internal BatchTally Tally(Batch batch, IEnumerable<Address> signers)
    {
        BatchTally tally = new(batch.Header, Rollup.Committee, Rollup.Domains, Validator.Bls);
        foreach (Address signer in signers)
        {
            tally.Add(signer, Rollup.Sign(signer, batch.Header.Statement).ToArray(), Rules.BlsKeys.IsEmpty ? [] : SecretOf(signer).Sign(Rollup.Domains.Digest(batch.Header.Statement)));
        }

        return tally;
    }

    internal BatchCertificate Certify(Batch batch) => Tally(batch, Members).Certificate!;

    internal BlsSecret SecretOf(Address member) => new(Rollup.Sign(member, BlsSecret.SeedMessage(Rollup.Context)));

    private BlsKey KeyOf(Address member)
    {
        BlsSecret secret = SecretOf(member);
        return new BlsKey(Rollup.Context, member, secret.PublicKey, secret.ProvePossession(), Rollup.Sign(member, BlsKey.MessageOf(Rollup.Context, secret.PublicKey)));
    }
}
