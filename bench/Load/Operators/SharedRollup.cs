using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Load.Age;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Time;
using Cloud.Settlement.Joining;
using Cloud.Testing;
using static System.FormattableString;

namespace Cloud.Load.Operators;

/// <summary>A rollup of four operators and a watchtower, set up with the commands of docs/operate/members.md.</summary>
internal sealed class SharedRollup : IAsyncDisposable
{
    /// <summary>What a key that pays on L1 has: 10 ETH.</summary>
    internal static readonly UInt256 KeyFunds = 10_000_000_000_000_000_000UL;

    private const int EpochSlots = 4;

    // It passes in the half hour by which L1 begins in the past.
    private const int GovernanceSeconds = 1_320;
    private const string Password = "watchtower";

    /// <summary>Members send no evidence and make no calls, or they would race the watchtower.</summary>
    private static readonly (string, string) NoEvidence = ("Silo__EvidenceMaxGwei", "0");

    private readonly Claims _claims;
    private readonly CancellationToken _token;

    internal SharedRollup(string folder, DrillL1 l1, Claims claims, CancellationToken token)
    {
        (L1, _claims, _token) = (l1, claims, token);
        Members = [.. "ABCD".Select(letter => new Installation(folder, $"member-{letter}"))];
        Tower = new Installation(folder, "watchtower");
        Nodes = [.. Members, Tower];
        Links = new LinkProxy(Nodes);
    }

    internal DrillL1 L1 { get; }

    internal LinkProxy Links { get; }

    /// <summary>The first one has deployed the rollup.</summary>
    internal Installation[] Members { get; }

    internal Installation Tower { get; }

    internal Installation[] Nodes { get; }

    internal Address TowerKey { get; private set; }

    internal RollupDeployment Deployment { get; private set; } = null!;

    internal ConsensusTimetable Timetable { get; private set; } = null!;

    internal ulong BuildingSlot => Timetable.BuildingSlotAt(DateTimeOffset.UtcNow)!.Value;

    private Installation Founder => Members[0];

    public ValueTask DisposeAsync()
    {
        Array.ForEach(Nodes, static node => node.Dispose());
        return Links.DisposeAsync();
    }

    /// <summary>The member that proposes a slot; null while L1 has no committee for it.</summary>
    internal Installation? ProposerOf(ulong slot) => L1.CommitteeOf(slot / EpochSlots)?.ProposerAt(slot) is { } key
        ? Array.Find(Members, member => member.Keys.Signers[0].Address == key)
        : null;

    /// <summary>Deploys the rollup. Its founder keeps one validator, too few for a committee.</summary>
    internal async Task DeployAsync(IEnumerable<TestAccount> users, IngestMode ingest)
    {
        await L1.HurryAsync(CloudAsync(
            Founder,
            [
                "deploy", "--committee", "4", "--min-committee", "3", "--open-registration",
                "--l1-block", "2s", "--slot", "12s", "--chunk", "2s",
                "--epoch-slots", $"{EpochSlots}", "--max-backlog", "144s",
                "--withdrawal-delay", "10s", "--governance-delay", $"{GovernanceSeconds}s",
                "--ingest", ingest == IngestMode.Certified ? "certified" : "leader",
                .. users.SelectMany(static user => (string[])["--fund", $"{user.Address}"]),
            ]));
        Deployment = RollupDeployment.Load(Founder.Folder)!;
        Timetable = ConsensusTimetable.Create(Deployment.Genesis.Timing).OrThrow();

        // The first exit reaches the floor. The other two give notice, and are repeated when that has run.
        await ExitAsync(Founder.Keys.Signers.Skip(1));
        await L1.SkipAsync(GovernanceSeconds);
        await ExitAsync(Founder.Keys.Signers.Skip(2));
        _claims.Say($"{Founder} has deployed the rollup {Deployment.Genesis.Rollup}");

        async Task ExitAsync(IEnumerable<IL1Signer> validators)
        {
            foreach (IL1Signer validator in validators)
            {
                await CloudAsync(Founder, ["validator", "exit", $"{validator.Address}", "--force"]);
            }
        }
    }

    /// <summary>Lets the others join, and starts all nodes. Each pair of members has one link.</summary>
    internal async Task StartAsync()
    {
        (Installation a, Installation b, Installation c, Installation d) =
            (Members[0], Members[1], Members[2], Members[3]);
        await Links.StartAsync(_token);

        // Validators that register in the epoch before serve at once, because that epoch gets no committee.
        // Two slots of it hold the blocks of these commands, and leave L1's head young enough for a node to start.
        ulong epoch = Timetable.SlotAt(DateTimeOffset.UtcNow)!.Value / EpochSlots;
        await L1.SkipToAsync(Timetable.SlotStart((epoch * EpochSlots) - 2));
        a.Start(L1.Url, [], NoEvidence, ("Silo__Peers__Urls", Links.UrlsOf(a, d)));
        string keystore = await CreateTowerKeyAsync();
        await _claims.UntilAsync($"{a} serves the rollup's files", () => a.ServesAsync("peer/node", _token));
        await Task.WhenAll(Members.Skip(1).Select(async member =>
        {
            string rollup = $"{Deployment.Genesis.Rollup}";
            await CloudAsync(member, ["join", Links.UrlsOf(member, a), "--rollup", rollup, "--fund", "10"]);
            await CloudAsync(member, ["validator", "register"]);
        }));
        await L1.CatchUpAsync();
        b.Start(L1.Url, ["--join", Links.UrlsOf(b, a)], NoEvidence);
        c.Start(L1.Url, ["--join", Links.UrlsOf(c, a, b)], NoEvidence);
        d.Start(L1.Url, ["--join", Links.UrlsOf(d, b, c)], NoEvidence);
        Tower.Start(
            L1.Url,
            ["--follow", Links.UrlsOf(Tower, a, c)],
            ("Silo__Keys__Watchtower", keystore),
            (KeystoreFile.PasswordVariable, Password));

        // Only now can L1 draw a committee, so that nobody builds a slot which the others miss.
        await CheckLinksAsync();
        await L1.RunAsync(Timetable.Timing.L1Slot);
        await _claims.UntilAsync(
            "L1 has drawn a committee of one key of each installation",
            () => L1.CommitteeOf(BuildingSlot / EpochSlots)?.Members.ToHashSet()
                .SetEquals(Members.Select(static member => member.Keys.Signers[0].Address)) == true);
        await _claims.UntilAsync("all nodes are ready", () => AllAsync(IsReadyAsync));
        await _claims.UntilAsync(
            "all nodes have a locked block",
            () => AllAsync(async node => await node.ReadTipAsync("locked", _token) > 0));
    }

    internal Task<bool> IsReadyAsync(Installation node) => node.ServesAsync("health/ready", _token);

    internal async Task<bool> AllAsync(Func<Installation, Task<bool>> holds) =>
        !(await Task.WhenAll(Nodes.Select(holds))).Contains(false);

    private async Task CheckLinksAsync()
    {
        await _claims.UntilAsync("all nodes run", () => AllAsync(node => node.ServesAsync("peer/node", _token)));
        double[] trips = [];
        await _claims.UntilAsync("each member has a link to each other one", async () =>
        {
            PeerDescription?[] nodes = await Task.WhenAll(
                Members.Select(member => member.Http.GetFromJsonAsync<PeerDescription>("peer/node", _token)));
            trips =
            [
                .. from node in nodes
                   from link in node.Peers
                   where link is { Member: not null, RoundTripMs: > 0 }
                   select link.RoundTripMs,
            ];
            return trips.Length == nodes.Length * (nodes.Length - 1);
        });
        _claims.Say(Invariant($"the shortest round trip that they measure is {trips.Min()} ms"));
    }

    private async Task<string> CreateTowerKeyAsync()
    {
        byte[] secret = RollupKeys.CreateKey();
        TowerKey = Secp256k1.TryGetAddress(secret, out Address key) ? key : default;
        string keystore = $"{Tower.Folder}.key.json";
        await File.WriteAllTextAsync(keystore, KeystoreFile.Encrypt(secret, Password), _token);
        await L1.SetBalanceAsync(TowerKey, KeyFunds);
        return keystore;
    }

    /// <summary>Each operator pays with an account of its own, which anvil has funded.</summary>
    private Task CloudAsync(Installation member, string[] words) => NodeProcess.RunCloudAsync(
        member.Log,
        TestAccount.Of(Array.IndexOf(Members, member)),
        [.. words, "--l1", $"{L1.Url}", "--data", member.Folder],
        _token);
}
