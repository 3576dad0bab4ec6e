using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Harness;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Voting;
using Cloud.Settlement.Rollups;
using Cloud.Silo.States;
using Cloud.Storage;
using Cloud.Storage.Journals;
using Cloud.Storage.Lmdb;
using Cloud.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cloud.Host.Tests.StoredData;

/// <summary>What release 19255904 has stored: the last one with view changes and prefixes.</summary>
public sealed class Version4Tests : IDisposable
{
    private const ulong Locked = 7;
    private const ulong Entered = 10;

    private readonly string _folder = Directory.CreateTempSubdirectory("version-4").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(Locked + 1, Locked + 1, true, false)] // A second sign-off of a slot.
    [InlineData(Entered - 1, Locked + 1, true, false)] // A lock vote that the view change denies.
    [InlineData(Entered + 1, Locked, false, false)] // It passes the lock, which L1 may still take in time.
    [InlineData(Entered + 1, Locked + 1, true, true)]
    public void A_key_with_a_lock_vote_and_a_view_change_signs_only_what_no_contract_slashes(
        ulong slot, ulong firstPassed, bool hasLapsed, bool isSigned)
    {
        Address self = TestAccount.Of(0).Address;
        SlashingProtection key = new(new SigningDomains(new SigningContext(1, self)), 2);
        Duty[] signed =
        [
            Duty.CheckpointAttestation(Locked, AttestationKind.Executed),
            Duty.CheckpointAttestation(Locked, AttestationKind.Locked),
            Duty.CheckpointAttestation(Locked + 1, AttestationKind.Executed),
            Duty.SlotEntry(Entered),
        ];
        key.Load(default, signed.Select(static duty => new SignedDuty(duty, default(Hash256))), signFrom: 0);

        Situation now = new(null!, 100)
        {
            Committees = new Dictionary<ulong, Committee> { [0] = Health.VotingWaitsTests.CommitteeOf(0) }
                .ToImmutableDictionary(),
        };
        CheckpointHeader header = new(slot, default, 1, 1, default, default, default, default, default, 0, default, 0);
        SkippedSlots passed = new(firstPassed, slot, hasLapsed ? new LapsedSlots(0, slot) : default);

        // Lock votes have the same rule.
        VotingRules rules = new(self, key.Voting, now);
        Assert.Equal(isSigned, rules.MaySignOff(new ChainStanding.ClosedCheckpoint(header, passed), key.LockedBefore));
        Assert.Equal((new ViewId(Entered + 1, 0), Locked + 1), (key.Voting.Unvoted, key.LockedBefore));
    }

    [Fact]
    [Trait("Category", "EndToEnd")]
    [Trait("Time", "Driven")]
    public async Task A_folder_that_was_stopped_under_load_keeps_its_locks_goes_on_and_refuses_its_release()
    {
        string stored = Path.Combine(Checkout.Root, "../shared/data/stored-19255904");
        Assert.SkipUnless(Directory.Exists(stored), $"{stored} is not there");
        await Command.OutputAsync(
            _folder, new Dictionary<string, string?>(), "tar", "xf", Path.Combine(stored, "folder.tar.xz"));
        string data = Directory.GetDirectories(_folder).Single();
        string grains = Path.Combine(data, "grains");
        HashSet<SignedDuty> before = [.. ReadSigned(grains)];
        ulong locked = SlashingProtection.NewestLockOf(before.Select(static one => one.Duty))!.Value;
        ulong newest = before.Max(static one => one.Duty.Slot);
        ulong stoppedAt = StoredFolder.L1HeightOf(data);

        await using (PreconfCloud cloud =
            await PreconfCloud.StartAsync(new PreconfCloudOptions { DataFolder = data }, Cancel))
        {
            using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
            limit.CancelAfter(TimeSpan.FromMinutes(4));
            RollupL1 l1 = cloud.Services.GetRequiredService<RollupL1>();
            HashSet<ulong> posted = [];
            while (!posted.Any(slot => slot > newest))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, limit.Token);
                posted.UnionWith(l1.View?.State.Checkpoints.Where(one => one.Block.Number > stoppedAt)
                    .Select(static one => one.Record.Slot) ?? []);
            }

            // L1 lacked the newest locked checkpoint at the stop.
            Assert.Contains(locked, posted);
            Assert.Empty(await cloud.Services.GetRequiredService<RollupGrains>().Slasher().Faults());
            using JsonDocument expected =
                JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(stored, "expected.json"), Cancel));
            Assert.All(
                expected.RootElement.GetProperty("blocks").EnumerateArray().Index(),
                block => Assert.Equal(
                    Hash256.Parse(block.Item.GetString()!),
                    cloud.Replica.View.FindHeader((ulong)block.Index)?.ComputeHash()));
        }

        Assert.All(
            ReadSigned(grains).Where(one => one.Duty.Kind == MessageKind.CheckpointAttestation),
            one => Assert.True(one.Duty.Slot > newest || before.Contains(one), $"{one.Duty} is new"));
        Assert.Equal(
            "The file holds grains 3, and this program reads grains 2.",
            Assert.Throws<StorageException>(
                () => LmdbEnvironment.Open(grains, new LmdbOptions { Format = "grains 2" })).Rule);
        Assert.Equal(
            "The file holds preconf-node/3, and this program reads preconf-node/2.",
            Assert.Throws<StorageException>(() => Journal.Check(
                Path.Combine(data, "replica", "journal"), new JournalOptions { Format = "preconf-node/2" })).Rule);
    }

    private static List<SignedDuty> ReadSigned(string grains)
    {
        using LmdbSalvage file = new(grains);
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        Serializer serializer = services.GetRequiredService<Serializer>();
        return
        [
            .. file.ReadCommitted(GrainRecord.DatabaseOf(GrainStates.Storage))
                .Where(static record => GrainRecord.StateNameOf(record.Key) == GrainStates.Ledger)
                .Select(record => serializer.Deserialize<LedgerState>(record.Value.AsMemory(GrainRecord.HeaderLength)))
                .SelectMany(static ledger => ledger!.Signed.Select(static entry => entry.ToSigned())),
        ];
    }
}
