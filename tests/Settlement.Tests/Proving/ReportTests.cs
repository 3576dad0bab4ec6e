using System.Text;
using Cloud.Deployment.Governance;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Health;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Prover 0 runs this implementation. Of the second provers 1 and 2, a proof needs one.</summary>
public sealed class ReportTests
{
    private const ulong Epoch = 600;

    private static readonly Address Rollup = AddressOf(9);
    private static readonly ProverSet Set = ProverSet.Of([AddressOf(0)], 1, [AddressOf(1), AddressOf(2)], 1);
    private static readonly Disagreement Found = new(7, Hash256.Zero, null, "gasUsed", "1", "2");

    private readonly AlarmRegistry _alarms = new(TimeProvider.System);
    private readonly ReportBook _book;
    private bool _isOnChain = true;
    private int _lookups;

    public ReportTests() =>
        _book = new(Rollup, () => Status, HashAt, () => 0, new FakeTimeProvider(DateTimeOffset.UnixEpoch));

    private static ProvingStatus Status => new(100, new(default, Set.Provers, 2, 0, 0) { Set = Set }, null, [], null);

    [Fact]
    public void An_operator_can_free_admission_from_the_reports()
    {
        ReportBook book = new(Rollup, () => Status, HashAt, () => 0, TimeProvider.System) { IgnoresDisputes = true };
        Assert.Null(book.Add(Report(1, 1, Found)));
        Assert.Null(book.Add(Report(2, 1, Found)));
        Assert.Equal((false, null, null), (book.IsBlocked, book.Verified, book.DisputedBlock));
    }

    [Fact]
    public void A_report_of_another_gateway_neither_hides_a_disagreement_nor_slows_admission()
    {
        Assert.Null(_book.Add(Report(1, 2, null)));
        Assert.Null(_book.Add(Report(1, 1, Found)));
        Assert.Null(_book.Add(Report(2, 1, Found)));
        Assert.Null(_book.Add(Report(1, 2, null)));
        Assert.Null(_book.Add(Report(1, 3, null) with { Verified = 9, VerifiedHash = Keccak256.Hash("fork"u8) }));
        Assert.True(_book.IsBlocked);

        Assert.Null(_book.Add(Report(1, 4, null) with { Verified = 7 }));
        Assert.Null(_book.Add(Report(1, 5, null) with { Verified = 2 }));
        Assert.Equal((false, 7UL), (_book.IsBlocked, _book.Verified));
    }

    [Fact]
    public void An_objection_raises_the_alarm_also_if_its_prover_agrees_with_the_blocks()
    {
        Assert.Null(_book.Add(Report(1, 1, null)));
        ProverStanding objector = new(AddressOf(1), true, default, 0, 3);
        Assert.Contains("checkpoint 3", Assert.Single(AlarmsAt(0, objector)).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void One_prover_raises_the_alarm_and_only_those_that_block_a_proof_stop_admission()
    {
        Assert.Null(_book.Add(Report(1, 1, Found)));
        Assert.False(_book.IsBlocked);
        Assert.Contains("block 7: gasUsed is 1", Assert.Single(AlarmsAt(0)).Cause, StringComparison.Ordinal);

        Assert.Null(_book.Add(Report(2, 1, Found)));
        Assert.Equal((true, 7UL), (_book.IsBlocked, _book.DisputedBlock));
        Assert.EndsWith("accepts no transactions.", Assert.Single(AlarmsAt(0)).Cause, StringComparison.Ordinal);

        _isOnChain = false;
        Assert.False(_book.IsBlocked);
        Assert.Empty(AlarmsAt(0));
    }

    [Fact]
    public void No_stranger_and_no_copy_of_an_old_report_stops_admission()
    {
        Assert.Contains("is no prover", _book.Add(Report(3, 1, Found)), StringComparison.Ordinal);
        Assert.Contains("serves", _book.Add(Report(0, 1, Found) with { Rollup = default }), StringComparison.Ordinal);
        Assert.Contains("64 blocks", _book.Add(Report(0, 1, Found) with { L1Block = 35 }), StringComparison.Ordinal);
        Assert.Null(_book.Add(Report(1, 2, null) with { Verified = 7 }));
        Assert.Null(_book.Add(Report(1, 1, Found)));
        Assert.Null(_book.Add(Report(2, 1, Found)));
        Assert.Null(_book.Add(Report(0, 1, Found)));
        Assert.False(_book.IsBlocked);
    }

    [Fact]
    public void Admission_follows_the_fastest_second_provers_that_make_a_proof()
    {
        Assert.Null(_book.Verified);
        Assert.Null(_book.Add(Report(1, 1, null) with { Verified = 3 }));
        Assert.Null(_book.Add(Report(2, 1, null) with { Verified = 5 }));
        Assert.Equal(5UL, _book.Verified);
    }

    [Fact]
    public void A_prover_is_silent_after_an_epoch_without_its_report_or_its_endorsement()
    {
        ProverStanding idle = new(AddressOf(2), true, default, 4, null);
        ProverStanding behind = idle.After(idle.After(null, due: 8, now: 0), due: 0, now: Epoch);
        Assert.Empty(AlarmsAt(Epoch, behind));
        Assert.Equal(NodeAlarms.ProverSilent, Assert.Single(AlarmsAt(Epoch + 1, behind)).Kind);
        Assert.Empty(AlarmsAt(Epoch + 1, (idle with { Endorsed = 8 }).After(behind, due: 8, now: Epoch)));

        Assert.Null(_book.Add(Report(2, 1, null)));
        Assert.Empty(AlarmsAt(Epoch));
        Assert.Contains("no report", Assert.Single(AlarmsAt(Epoch + 1)).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_report_is_its_signers_and_its_text_has_no_control_characters()
    {
        string text = $$"""
            {"rollup":"{{Rollup}}","implementation":"p\u001b\n","l1Block":100,"sequence":1,"verified":6,
            "verifiedHash":"{{Hash256.Zero}}","disagreement":null}
            """;
        Assert.True(SignedReport.TryRead(text, Sign(text), out SignedReport? report, out _));
        Assert.Equal(Report(1, 1, null) with { Implementation = "p??", Source = report.Source }, report);

        ReportBook otherSilo = new(Rollup, () => Status, HashAt, () => 0, TimeProvider.System);
        Assert.Null(otherSilo.Add(report));
        _book.Merge(otherSilo.Sources);
        Assert.Equal(6UL, _book.Verified);
        Assert.Equal(otherSilo.Find(report.Prover)!.ReceivedAt, _book.Find(report.Prover)!.ReceivedAt);

        Assert.False(SignedReport.TryRead(text, [], out _, out _));
        string[] malformed = ["", "null", "{}", text.Replace("0x", "0y"), text.Replace("6,", "-6,"), new(' ', 2_049)];
        Assert.All(malformed, static bad => Assert.False(SignedReport.TryRead(bad, Sign(bad), out _, out _)));
    }

    [Fact]
    public void An_exchange_reads_only_the_reports_that_have_changed()
    {
        string text = $$"""
            {"rollup":"{{Rollup}}","implementation":"p","l1Block":100,"sequence":1,"verified":6,
            "verifiedHash":"{{Hash256.Zero}}","disagreement":null}
            """;
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        Serializer wire = services.GetRequiredService<Serializer>();
        ReportSource[] sent = [new(text, Sign(text), DateTimeOffset.UnixEpoch)];
        _book.Merge(services.GetRequiredService<DeepCopier>().Copy(sent)!);
        ReportSource[] returned = wire.Deserialize<ReportSource[]>(wire.SerializeToArray(_book.Sources))!;
        Assert.Equal(sent, returned);

        _lookups = 0;
        _book.Merge(returned);
        Assert.Equal(0, _lookups);

        _book.Merge([sent[0] with { Signature = Sign(text, prover: 2) }]);
        Assert.NotNull(_book.Find(AddressOf(2)));
    }

    private static byte[] Sign(string text, int prover = 1) => Secp256k1.Sign(
        TestRollup.Key($"prover {prover}"),
        Keccak256.Hash([0x19, .. Encoding.UTF8.GetBytes($"Ethereum Signed Message:\n{text.Length}{text}")]))
        .ToArray();

    private static Address AddressOf(int prover) => Anvil.AddressOf(TestRollup.Key($"prover {prover}"));

    private static SignedReport Report(int prover, ulong sequence, Disagreement? found) =>
        new(AddressOf(prover), Rollup, "p", 100, sequence, 6, Hash256.Zero, found);

    private Hash256? HashAt(ulong block)
    {
        _lookups++;
        return _isOnChain || block < Found.Block ? Hash256.Zero : null;
    }

    private Alarm[] AlarmsAt(ulong time, ProverStanding? only = null)
    {
        ProverStanding[] all = [.. Set.Provers.Select(static one => new ProverStanding(one, true, default, 0, null))];
        new ProverRules(_alarms, TimeSpan.FromSeconds(Epoch)).Observe(only is null ? all : [only], _book, time);
        return [.. _alarms.Active];
    }
}
