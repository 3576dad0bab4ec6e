using System.Text;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Validation;

namespace Cloud.Protocol.Tests.Locks;

/// <summary>Earlier releases attested a slot's first chunks. Their messages and records stay readable.</summary>
public sealed class PrefixTests
{
    private const ulong Slot = 5;
    private const uint Index = 2;
    private static readonly Hash256 One = TestRollup.Digest("one");
    private static readonly Hash256 Two = TestRollup.Digest("two");

    private readonly TestRollup _rollup = new();
    private readonly SlashingProtection _key;
    private readonly ChunkHeader _chunk;

    public PrefixTests()
    {
        _key = Open();
        _chunk = _rollup.Header(Slot, Index);
    }

    [Fact]
    public void Two_prefixes_of_one_length_are_evidence()
    {
        Evidence evidence = new Evidence.Equivocation(
            _rollup.Context,
            Prefix(Index),
            One,
            Attest(1, One).Prefix!.Signature,
            Two,
            Attest(1, Two).Prefix!.Signature);
        Assert.Equal(Member(1), Assert.IsType<EvidenceVerdict.Proven>(evidence.Verify(_rollup.Domains)).Offender);
        Assert.Equal(Prefix(Index), Decoded(evidence).Position);
    }

    [Fact]
    public void An_attestation_travels_with_its_prefix_and_is_rejected_with_that_of_another_member()
    {
        Assert.Equal(Attest(1, One), Decoded(Attest(1, One)));
        Assert.IsType<Validity.Rejected>(
            _rollup.Validate(Attest(1, One) with { Prefix = Attest(2, One).Prefix }).Validity);
    }

    [Fact]
    public void A_key_signs_each_length_once_and_in_order_with_one_record_also_after_an_export()
    {
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Prefix(0), One));
        Assert.IsType<ProtectionOutcome.Recorded>(_key.Decide(Prefix(2), Two));
        Assert.Single(_key.Records);

        byte[] json = SigningInterchange.Write(SigningHistory.Of(_rollup.Context, [_key.Export(Member(0))]));
        SlashingProtection moved = Open();
        moved.Import(Assert.IsType<InterchangeReading.Ok>(SigningInterchange.Read(json)).History.Validators[0], 0);
        Assert.All([_key, moved], static key =>
        {
            Assert.IsType<ProtectionOutcome.Refused>(key.Decide(Prefix(0), Two));
            Assert.IsType<ProtectionOutcome.Refused>(key.Decide(Prefix(2), One));
            Assert.IsType<ProtectionOutcome.Repeated>(key.Decide(Prefix(2), Two));
            Assert.IsType<ProtectionOutcome.Recorded>(
                key.Decide(Duty.CheckpointAttestation(Slot, AttestationKind.Executed), One));
        });

        string tooLong = Encoding.UTF8.GetString(json).Replace("\"2\"", "\"128\"", StringComparison.Ordinal);
        Assert.IsType<InterchangeReading.Refused>(SigningInterchange.Read(Encoding.UTF8.GetBytes(tooLong)));
    }

    private static Duty Prefix(uint chunk) => Duty.CheckpointAttestation(Slot, PrefixKinds.EndingWith(chunk));

    private static T Decoded<T>(T message)
        where T : IMessage<T> => Assert.IsType<Decoded<T>.Ok>(T.Decode(message.Encode())).Value;

    private SlashingProtection Open() => new(_rollup.Domains, 2);

    private Address Member(int place) => _rollup.Committee.Members[place];

    private ChunkAttestation Attest(int place, Hash256 prefix) => _rollup.Attest(Member(place), _chunk) with
    {
        Prefix = new PrefixAttestation(prefix, _rollup.Sign(Member(place), new Statement(Prefix(Index), prefix))),
    };
}
