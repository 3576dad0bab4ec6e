using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.Settlement.Slashing;
using Cloud.Silo.Health;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cloud.Host.Tests.Health;

public sealed class StakeAlarmTests
{
    private static readonly Address Own = Address.Parse(new string('1', 40));
    private static readonly Address Stranger = Address.Parse(new string('2', 40));

    private readonly AlarmRegistry _alarms = new(TimeProvider.System);
    private readonly List<L1Log> _logs = [];
    private readonly StakeAlarms _rules;

    public StakeAlarmTests() => _rules = new StakeAlarms(_alarms, NullLogger.Instance);

    [Fact]
    public void Each_way_to_lose_stake_is_named_until_L1_no_longer_shows_it()
    {
        Emit(1, "WithholdingProven", [Word(Own), default, Word(7)]);
        Emit(1, "ValidatorSlashed", [Word(Own), Word(Stranger)], Word(5), Word(1));
        Emit(2, "CheckpointInvalidated", [Word(3), default], Word(1), Word(Own));
        Emit(2, "ValidatorSlashed", [Word(Own), Word(Stranger)], Word(5), Word(1));
        Emit(2, "ValidatorExiting", [Word(Own)]);
        Emit(3, "ValidatorSlashed", [Word(Stranger), Word(Own)], Word(5), Word(1));

        Assert.Equal(["validator-slashed", "validator-slashed"], Observe());
        Assert.Contains("the locked checkpoint of slot 7", _alarms.Active[0].Cause, StringComparison.Ordinal);
        Assert.Contains("invalid checkpoint", _alarms.Active[1].Cause, StringComparison.Ordinal);
        _logs.Clear();
        Assert.Empty(Observe());
    }

    [Fact]
    public void A_report_of_absence_stands_until_the_answer_or_the_removal_and_an_exit_is_no_alarm()
    {
        Emit(1, "AbsenceReported", [Word(Own), Word(Stranger)], Word(9));
        Assert.Equal(["validator-reported-absent"], Observe());
        Emit(2, "AbsenceAnswered", [Word(Own)]);
        Assert.Empty(Observe());
        Emit(3, "AbsenceReported", [Word(Own), Word(Stranger)], Word(9));
        Emit(4, "AbsentValidatorRemoved", [Word(Own)]);
        Emit(4, "ValidatorExiting", [Word(Own)]);
        Assert.Equal(["validator-removed"], Observe());
        _logs.RemoveAt(3);
        Assert.Empty(Observe());
    }

    private static Hash256 Word(Address address) => new([.. new byte[12], .. address.ToArray()]);

    private static Hash256 Word(byte number) => new([.. new byte[31], number]);

    private void Emit(byte block, string name, Hash256[] indexed, params Hash256[] data) => _logs.Add(new L1Log(
        default,
        [ContractArtifact.Rollup.Topic(name), .. indexed],
        Bytes.CopyOf([.. data.SelectMany(static word => word.ToArray())]),
        block,
        Word(block),
        Keccak256.Hash([block]),
        (uint)_logs.Count));

    private string[] Observe()
    {
        _rules.Observe(StakeEvent.ReadAll(_logs), [Own]);
        return [.. _alarms.Active.Select(static alarm => alarm.Kind.Name)];
    }
}
