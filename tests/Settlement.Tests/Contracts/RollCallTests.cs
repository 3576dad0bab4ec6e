using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>The contract's roll call, and a node's part in it.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RollCallTests(Anvil anvil)
{
    private const ulong Window = 500;

    private static readonly byte[] StrangerKey = TestRollup.Key("validator of another party");
    private static readonly Address Stranger = Anvil.AddressOf(StrangerKey);

    private readonly AttendanceStreaks _attendance = new();
    private TestRollup _rollup = null!;
    private RollCall _node = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private byte[] Witness => _rollup.ValidatorKeys[0];

    private Address[] All => [.. _rollup.ValidatorKeys.Select(key => Anvil.AddressOf(key))];

    [Fact]
    public async Task A_member_that_does_not_answer_is_removed_after_the_window_with_its_whole_stake()
    {
        await StartAsync();
        Assert.Equal("NotReported", await ErrorAsync(Removal(Stranger)));
        await ReportAsync(Stranger);
        Assert.Equal("AlreadyReported", await ErrorAsync(Signed(Stranger, Witness)));
        Assert.Equal("MayStillAnswer", await ErrorAsync(Removal(Stranger)));
        await PassWindowAsync();
        await _rollup.SendAsync(Removal(Stranger));

        RegisteredValidator removed = await ReadAsync(Stranger);
        Assert.Equal((RegistrationStatus.Exiting, _rollup.Parameters.Stake), (removed.Status, removed.Stake));
        Assert.Equal("NotActive", await ErrorAsync(Removal(Stranger)));
        Assert.Equal("NotActive", await ErrorAsync(Signed(All[1], StrangerKey)));
        await _rollup.SetUpAtAsync(4);
        Assert.Equal(All[..^1].Select(Text).Order(), _rollup.CommitteeOf(12).Members.Select(Text).Order());

        static string Text(Address address) => address.ToString();
    }

    [Fact]
    public async Task Only_a_fresh_signature_counts_and_an_answer_protects_for_one_window()
    {
        await StartAsync();
        Assert.Equal("NotActive", await ErrorAsync(Signed(Stranger, TestRollup.Key("no validator"))));
        Assert.Equal("NotReported", await ErrorAsync(Signed(Stranger, StrangerKey)));
        Assert.Equal("StaleRollCall", await ErrorAsync(Signed(Stranger, Witness, epoch: 1)));
        await _rollup.GoToSlotAsync(8);
        await ReportAsync(Stranger, epoch: 1);
        Assert.Equal("StaleRollCall", await ErrorAsync(Signed(Stranger, StrangerKey, epoch: 0)));
        await _rollup.SendAsync(Signed(Stranger, StrangerKey, epoch: 2));
        Assert.Equal("AlreadyReported", await ErrorAsync(Signed(Stranger, Witness, epoch: 2)));
        await PassWindowAsync();
        Assert.Equal("NotReported", await ErrorAsync(Removal(Stranger)));
        await _rollup.SendAsync(Signed(Stranger, Witness, epoch: 2));
    }

    [Fact]
    public async Task Less_than_a_third_remove_nobody_whom_an_outage_keeps_from_L1()
    {
        await StartAsync();
        await _rollup.SendAsync(Signed(All[1], StrangerKey));
        await PassWindowAsync();
        Assert.Equal("NotReported", await _rollup.ErrorOfAsync(Removal(All[1])));
    }

    [Fact]
    public async Task Each_witness_counts_once_and_only_within_one_window()
    {
        await StartAsync();
        await _rollup.SendAsync(Signed(All[1], Witness));
        await _rollup.SendAsync(Signed(All[1], StrangerKey));
        Assert.Equal("AlreadyCounted", await ErrorAsync(Signed(All[1], StrangerKey)));
        await PassWindowAsync();
        ulong epoch = (ulong)await _rollup.NumberAsync("currentEpoch");
        await _rollup.SendAsync(Signed(All[1], _rollup.ValidatorKeys[2], epoch));
        await _rollup.SendAsync(Signed(All[1], StrangerKey, epoch));
        Assert.Equal("NotReported", await ErrorAsync(Removal(All[1])));

        await _rollup.SendAsync(Signed(All[1], Witness, epoch));
        Assert.Equal("MayStillAnswer", await ErrorAsync(Removal(All[1])));
    }

    [Fact]
    public async Task A_witness_that_exits_after_its_report_does_not_make_two_of_seven_a_third()
    {
        await StartAsync();
        await _rollup.SendAsync(Signed(All[1], Witness));
        await _rollup.SendAsync(RollupAbi.RequestExit(All[0]));
        await _rollup.SendAsync(Signed(All[1], StrangerKey));
        Assert.Equal("NotReported", await ErrorAsync(Removal(All[1])));
    }

    [Fact]
    public async Task A_node_with_too_few_keys_reports_once_and_removes_when_other_operators_have_reported_too()
    {
        await StartAsync();
        Miss(AttendanceStreaks.Limit, Stranger);
        Assert.Equal([("report", Stranger)], await StepAsync(keys: 1));
        Assert.Empty(await StepAsync(keys: 1));
        await _rollup.SendAsync(Signed(Stranger, _rollup.ValidatorKeys[4]));
        await _rollup.SendAsync(Signed(Stranger, _rollup.ValidatorKeys[5]));
        await PassWindowAsync();
        Assert.Equal([("removal", Stranger)], await StepAsync(keys: 1));
    }

    [Fact]
    public async Task Removals_stop_at_the_floor()
    {
        await StartAsync(floor: 6);
        await ReportAsync(Stranger);
        await ReportAsync(All[1]);
        await PassWindowAsync();
        await _rollup.SendAsync(Removal(Stranger));
        Assert.Equal("AtTheFloor", await ErrorAsync(Removal(All[1])));
    }

    [Fact]
    public async Task A_node_reports_and_removes_an_absent_stranger_and_never_a_validator_of_its_own_party()
    {
        await StartAsync();

        // Its key is on no silo, and the node knows it only by its withdrawer.
        Address lost = All[5];
        Miss(AttendanceStreaks.Limit - 1, Stranger, lost);
        Assert.Empty(await StepAsync());
        Miss(1, Stranger, lost);
        Assert.Empty(await StepAsync(reports: false));
        Assert.Equal([("report", Stranger)], await StepAsync());
        Assert.Empty(await StepAsync());
        await PassWindowAsync();
        Assert.Equal([("removal", Stranger)], await StepAsync());
        Assert.Equal(RegistrationStatus.Exiting, (await ReadAsync(Stranger)).Status);
        Assert.Equal(RegistrationStatus.Active, (await ReadAsync(lost)).Status);
    }

    [Fact]
    public async Task A_node_blames_nobody_for_slots_without_a_quorum_and_spares_a_member_that_is_back()
    {
        await StartAsync();
        Miss(100, All[4..]);
        Assert.Empty(await StepAsync());
        Miss(AttendanceStreaks.Limit, Stranger);
        Assert.Single(await StepAsync());
        Miss(1);
        await PassWindowAsync();
        Assert.Empty(await StepAsync());
    }

    [Fact]
    public async Task A_node_answers_for_its_validator_only_while_that_takes_part()
    {
        await StartAsync();
        await ReportAsync(All[1]);
        await ReportAsync(All[2]);
        Miss(AttendanceStreaks.Limit, All[2]);
        Assert.Equal([("answer", All[1])], await StepAsync());

        // Nor does it remove the other one.
        await PassWindowAsync();
        Assert.Empty(await StepAsync());
        Miss(1);
        Assert.Equal([("answer", All[2])], await StepAsync());
        Assert.Equal("NotReported", await ErrorAsync(Removal(All[2])));
    }

    [Fact]
    public async Task A_validator_without_a_seat_answers_and_a_stranger_that_has_answered_is_not_reported_again()
    {
        await StartAsync();
        Miss(AttendanceStreaks.Limit, All[1], Stranger);
        await ReportAsync(All[1]);
        _attendance.Add([.. All[2..6].Select(member => (member, true))]);
        Assert.Equal([("answer", All[1]), ("report", Stranger)], await StepAsync());
        await _rollup.SendAsync(Signed(Stranger, StrangerKey));
        await PassWindowAsync();
        Assert.Empty(await StepAsync());
    }

    private static Bytes Removal(Address validator) => ByName.Rollup("removeAbsent", validator);

    private static IL1Signer SignerOf(byte[] key) => ((KeyResult.Loaded)LocalSigner.Create(key)).Signer;

    /// <summary>Six validators of one withdrawer, of which the node has five keys, and a stranger.</summary>
    private async Task StartAsync(uint floor = 4)
    {
        _rollup = await TestRollup.DeployAsync(
            anvil,
            committee: 7,
            validators: 6,
            p => p with { AbsenceWindow = Window, MinCommittee = floor });
        await _rollup.RegisterAsync(StrangerKey, Stranger);
        await _rollup.SetUpAtAsync(0);
        IL1Signer keeper = SignerOf(TestRollup.Key("keeper of the roll call"));
        await anvil.SendAsync(keeper.Address, Bytes.Empty, 1_000_000_000_000_000_000UL);
        (TimeSpan limit, TimeSpan poll) = (TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(5));
        L1Sender payer = new(anvil.Client, keeper, Anvil.ChainId, limit, poll, TimeProvider.System);
        RollCallSender sender = new(payer, anvil.Client, _rollup.Address, TestRollup.L2ChainId);
        _node = new RollCall(sender, anvil.Client, _rollup.Address, _attendance);
    }

    private void Miss(int slots, params Address[] absent)
    {
        for (int i = 0; i < slots; i++)
        {
            _attendance.Add([.. All.Select(member => (member, !absent.Contains(member)))]);
        }
    }

    private async Task<(string, Address)[]> StepAsync(bool reports = true, int keys = 5)
    {
        IReadOnlyList<(string Step, Address Validator, ContractCallOutcome Outcome)> steps = await _node.StepAsync(
            [.. _rollup.ValidatorKeys[..keys].Select(SignerOf)], All[..keys].ToHashSet(), reports, Cancel);
        Assert.All(steps, step => Assert.IsType<ContractCallOutcome.Mined>(step.Outcome));
        return [.. steps.Select(step => (step.Step, step.Validator))];
    }

    /// <summary>With three of the seven validators.</summary>
    private async Task ReportAsync(Address validator, ulong epoch = 0)
    {
        foreach (byte[] witness in _rollup.ValidatorKeys[3..6])
        {
            await _rollup.SendAsync(Signed(validator, witness, epoch));
        }
    }

    private Bytes Signed(Address validator, byte[] key, ulong epoch = 0)
    {
        Hash256 digest =
            Keccak256.Hash(RollupDigests.RollCall(TestRollup.L2ChainId, _rollup.Address, validator, epoch));
        return RollCallSender.RollCall(validator, epoch, CompactSignature.From(Secp256k1.Sign(key, digest)));
    }

    private async Task<string> ErrorAsync(Bytes data) => (await _rollup.RevertAsync(data)).Name;

    private async Task PassWindowAsync() => await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + Window);

    private async Task<RegisteredValidator> ReadAsync(Address validator) =>
        await RegisteredValidator.ReadAsync(anvil.Client, _rollup.Address, validator, Cancel);
}
