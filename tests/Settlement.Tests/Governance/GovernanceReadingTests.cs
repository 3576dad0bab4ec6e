using Cloud.Deployment.Governance;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.Settlement.Tests.Governance;

/// <summary>What a node makes of the governor's list, whose bytes the owner chooses.</summary>
public sealed class GovernanceReadingTests
{
    private static readonly Address Account = Address.Parse($"0x{new string('a', 40)}");
    private static readonly GovernanceCalls Calls = new(Account, Address.Parse($"0x{new string('b', 40)}"));
    private static readonly L2Fork Later = new(L2Fork.IdOf("later")!.Value, 5_000);

    private static readonly GovernedChange[] Changes =
    [
        new GovernedChange.SetTerm(RollupTerm.AbsenceWindow, 90_061), new GovernedChange.SetVerifier(Account),
        new GovernedChange.SetAdmitted(Account, true), new GovernedChange.SetGuardian(default),
        new GovernedChange.SetOwner(Account), new GovernedChange.SetFork(Later), new GovernedChange.Overrule(Account),
        new GovernedChange.UpgradeCore(Account, new byte[] { 1 }), new GovernedChange.UpgradePortal(Account, default),
    ];

    [Fact]
    public void Every_change_is_read_back_as_it_was_written()
    {
        Assert.Equal(Changes, Changes.Select(change => Calls.Decode(Calls.Encode(change)).Single()));
        Assert.Equal("The term absence-window becomes 1d 1h 1m 1s.", Changes[0].Describe());
        Assert.IsType<GovernedChange.Other>(Calls.Decode(Calls.Encode(Changes[0]) with { To = default }).Single());
    }

    [Fact]
    public void Damaged_calldata_is_described_in_plain_text_and_never_throws()
    {
        Random random = new(35);
        L1Call all = new(Account, RollupAbi.Multicall([.. Changes.Select(change => Calls.Encode(change).Data)]));
        L1Call[] calls = [all, .. Changes.Select(Calls.Encode)];
        for (int i = 0; i < 5_000; i++)
        {
            L1Call call = calls[i % calls.Length];
            byte[] data = call.Data.ToArray();
            data[random.Next(data.Length)] = (byte)random.Next(256);
            Bytes damaged = i % 3 == 0 ? data[..random.Next(data.Length)] : data;
            Assert.All(
                Calls.Decode(call with { Data = damaged }), change => Assert.Matches("^[ -~]+$", change.Describe()));
        }
    }

    [Fact]
    public void A_verifier_that_only_claims_its_provers_is_not_vouched_for()
    {
        ProverSet claimed = new([Account], 1);
        Assert.StartsWith("A proof needs 1 of", Describe(claimed.Verifier), StringComparison.Ordinal);
        Assert.Contains("cannot vouch", Describe(Account), StringComparison.Ordinal);

        string Describe(Address verifier) => new GovernedChange.SetVerifier(verifier, claimed).Describe();
    }

    [Fact]
    public void A_change_a_pause_and_an_unknown_fork_are_alarms_of_low_severity_until_the_fork_begins()
    {
        AlarmRegistry alarms = new(TimeProvider.System);
        GovernedChange change = new GovernedChange.SetFork(Later);
        ScheduledChange scheduled = new(default, Calls.Encode(change), default, 2_000, [change]);
        GovernanceState state = new() { Calls = Calls, Time = 1_000, PausedUntil = 1_500, Scheduled = [scheduled] };
        Assert.Equal(["change-scheduled", "payouts-paused", "fork-unknown"], Raised(state));
        Assert.All(alarms.Active, alarm => Assert.Equal(AlarmSeverity.Degraded, alarm.Kind.Severity));
        Assert.Empty(Raised(state with { Time = scheduled.ExpiresAt }));

        state = state with { Time = Later.Time - 1, Scheduled = [], Forks = [Later] };
        Assert.Equal(["fork-unknown"], Raised(state));
        Assert.Equal(["rules-unknown"], Raised(state with { Time = Later.Time }));
        Assert.Equal(AlarmSeverity.NotReady, alarms.Active.Single().Kind.Severity);

        IEnumerable<string> Raised(GovernanceState read)
        {
            ForkSchedule schedule = new(new ChainConfig { ChainId = 1 }, read.Forks, read.Time + 1);
            GovernanceAlarms.Update(alarms, read, schedule.FindObstacle(read.Time));
            return alarms.Active.Select(alarm => alarm.Kind.Name);
        }
    }
}
