using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Keys;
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
        await _rollup.SendAsync(Signed(Stranger, Witness));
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
        await _rollup.SendAsync(Signed(Stranger, Witness, epoch: 1));
        Assert.Equal("StaleRollCall", await ErrorAsync(Signed(Stranger, StrangerKey, epoch: 0)));
        await _rollup.SendAsync(Signed(Stranger, StrangerKey, epoch: 2));
        Assert.Equal("AlreadyReported", await ErrorAsync(Signed(Stranger, Witness, epoch: 2)));
        await PassWindowAsync();
        Assert.Equal("NotReported", await ErrorAsync(Removal(Stranger)));
        await _rollup.SendAsync(Signed(Stranger, Witness, epoch: 2));
    }

    [Fact]
    public async Task Removals_stop_at_the_floor()
    {
        await StartAsync(floor: 6);
        await _rollup.SendAsync(Signed(Stranger, Witness));
        await _rollup.SendAsync(Signed(All[1], Witness));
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
        await _rollup.SendAsync(Signed(All[1], StrangerKey));
        await _rollup.SendAsync(Signed(All[2], StrangerKey));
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
        await _rollup.SendAsync(Signed(All[1], StrangerKey));
        _attendance.Add([.. All[2..6].Select(member => (member, true))]);
        Assert.Equal([("answer", All[1]), ("report", Stranger)], await StepAsync());
        await _rollup.SendAsync(Signed(Stranger, StrangerKey));
        await PassWindowAsync();
        Assert.Empty(await StepAsync());
    }

    private static Bytes Removal(Address validator) => RollupCalls.Query("removeAbsent", validator);

    private static IL1Signer SignerOf(byte[] key) => ((KeyResult.Loaded)LocalSigner.Create(key)).Signer;

    /// <summary>Six validators of one withdrawer, of which the node has five keys, and a stranger.</summary>
    private async Task StartAsync(uint floor = 4)
    {
        _rollup = await TestRollup.DeployAsync(
            anvil, committee: 7, validators: 6, p => p with { AbsenceWindow = Window, MinCommittee = floor });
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

    private async Task<(string, Address)[]> StepAsync(bool reports = true)
    {
        IReadOnlyList<(string Step, Address Validator, ContractCallOutcome Outcome)> steps = await _node.StepAsync(
            [.. _rollup.ValidatorKeys[..5].Select(SignerOf)], All[..5].ToHashSet(), reports, Cancel);
        Assert.All(steps, step => Assert.IsType<ContractCallOutcome.Mined>(step.Outcome));
        return [.. steps.Select(step => (step.Step, step.Validator))];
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
        (await RegisteredValidator.ReadAsync(anvil.Client, _rollup.Address, validator, Cancel)).Require();
}
