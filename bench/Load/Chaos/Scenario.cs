using System.Collections.Immutable;
using System.Text.Json;
using static Cloud.Load.Chaos.Item;

namespace Cloud.Load.Chaos;

/// <summary>The items that a seed has chosen.</summary>
internal sealed record Scenario(int Seed, ImmutableSortedSet<Item> Items)
{
    /// <summary>The odds of each item where it fits. Whether it does depends on the items above it.</summary>
    private static readonly (Item Item, double Odds, Func<Scenario, bool>? Fits)[] Choices =
    [
        (SeveralSeats, 0.55, static it => it.Has(Item.Operators)),
        (Follower, 0.15, null),
        (Watchtower, 0.15, null),
        (TwoOfThreeProvers, 0.3, null),
        (CertifiedBatches, 0.2, null),
        (Item.Builder, 0.25, static it => !it.Has(CertifiedBatches)),
        (Bundles, 0.3, static it => !it.Has(CertifiedBatches)),
        (Resting, 0.2, null),
        (PostingBatches, 0.7, null),
        (ArchiveAway, 0.3, null),
        (Pruning, 0.3, null),
        (RemoteSigner, 0.35, static it => !it.Has(Item.Host)),
        (DemoMix, 0.3, null),
        (RandomPrograms, 0.6, null),
        (LargeCalldata, 0.3, null),
        (Deposits, 0.4, null),
        (ForcedTransactions, 0.3, null),
        (Withdrawals, 0.3, null),
        (Tokens, 0.12, null),
        (Governance, 0.15, null),
        (JoinAndExit, 0.25, static it => it.Has(OneProcess) || it.Has(Item.Operators)),
        (Kill, 0.45, null),
        (Pause, 0.3, null),
        (Partition, 0.55, static it => it.Has(Item.Operators)),
        (DamagedFile, 0.25, null),
        (FullDisk, 0.15, null),
        (Restore, 0.3, static it => !it.Has(Item.Host)),
        (Move, 0.7, static it => it.Has(Item.Host)),
        (SignerAway, 0.6, static it => it.Has(RemoteSigner)),
        (DatabaseAway, 0.7, static it => it.Has(Cluster)),
        (ProverAway, 0.4, static it => it.Has(TwoOfThreeProvers)),
        (ProverAwayPastWindow, 0.6, static it => it.Has(TwoOfThreeProvers) && !it.Has(ProverAway)),
        (Outage, 0.25, null),
        (FeeSpike, 0.2, null),
        (DisplacedDeposit, 0.2, null),
        (StaleEndpoint, 0.25, null),
        (FlakyEndpoint, 0.2, null),
        (ProviderLimits, 0.2, null),
        (UnknownFork, 0.15, null),
        (OutsiderCalls, 0.35, null),
        (OutsiderCopies, 0.5, null),

        // A restored key counts as a faulty one, and a committee of four bears one.
        (TwinMember, 0.65, static it => it.Has(Item.Operators) && !it.Has(Restore)),
        (WrongBody, 0.3, static it => !it.Has(PostingBatches) && !it.Has(TwinMember)),
        (Item.CapacityForks, 0.2, null),
        (OldCopy, 0.4, static it => !it.Has(TwinMember) && !it.Has(Restore)),

        // The founder has to list a slot of it, and a restore loses the list.
        (HostedValidator, 0.5, static it => it.Has(Item.Operators) && !it.Has(Restore) && !it.Has(OldCopy)),
        (HostedFollower, 0.15, static it => !it.Has(HostedValidator)),

        // It erases a withdrawal, and puts the owner's changes off for longer than a seed waits.
        (StandingVeto, 0.8, static it => it.Has(TwoOfThreeProvers) && !it.Has(ProverAwayPastWindow)
            && !it.Has(Withdrawals) && !it.Has(Governance)),

        // The keeper sends the vault one message in an hour, so a seed cannot wait until it repeats a lost one.
        (Fees, 0.15, static it => !it.Has(DisplacedDeposit)),
        (NoFinality, 0.1, null),

        // A committee of three bears no faulty key, and the other exits would be refused at this floor.
        (ExitBelowFloor, 0.2, static it =>
            !it.Items.Overlaps([TwinMember, WrongBody, Restore, OldCopy, JoinAndExit, HostedValidator])),

        // A node stops asking a stale endpoint, and so would not meet this one.
        (MuteEndpoint, 0.2, static it => !it.Has(StaleEndpoint)),

        // It runs the standby, which would end both other faults early.
        (FalseVeto, 0.8, static it =>
            it.Has(TwoOfThreeProvers) && !it.Has(StandingVeto) && !it.Has(ProverAwayPastWindow)),
    ];

    /// <summary>The bugs to plant after the faults, one at a time.</summary>
    internal ImmutableArray<Bug> Bugs { get; init; } = [];

    /// <summary>The traffic goes on until the chain has so many blocks.</summary>
    internal uint Blocks { get; init; }

    /// <summary>The size of the committee. Several operators need four.</summary>
    internal int Validators { get; init; } = 4;

    /// <summary>Transactions a second; null for about three in a chunk.</summary>
    internal int? Tps { get; init; }

    /// <summary>How often the first node is killed, a few seconds apart, and restarted at once.</summary>
    internal int QuickKills { get; init; }

    /// <summary>Whether the faults are so mild that no promise may break, and no alarm may stay.</summary>
    internal bool IsHarmless { get; init; }

    /// <summary>An item as the command line has it, such as <c>one-process</c>.</summary>
    internal static string NameOf(Item item) => JsonNamingPolicy.KebabCaseLower.ConvertName(item.ToString());

    /// <summary>The same seed always gives the same items.</summary>
    /// <param name="seed">From 0.</param>
    /// <param name="isLeftOut">Removes an optional item, and those that need it. It adds none in its place.</param>
    internal static Scenario Of(int seed, Func<Item, bool> isLeftOut)
    {
        Scenario whole = Of(seed);
        Scenario rest = whole with { Items = [.. whole.Items.Where(item => !IsOptional(item))] };
        foreach ((Item item, _, Func<Scenario, bool>? fits) in Choices)
        {
            rest = whole.Has(item) && !isLeftOut(item) && fits?.Invoke(rest) != false ? rest.With(item) : rest;
        }

        return rest;
    }

    /// <summary>All items are, but the kind of deployment and the timing profile.</summary>
    internal static bool IsOptional(Item item) => Choices.Any(choice => choice.Item == item);

    internal bool Has(Item item) => Items.Contains(item);

    /// <summary>Each actor draws from its own sequence, so that leaving one out does not change the others.</summary>
    internal Random RandomOf(string actor) => RandomOf(Seed, actor);

    public override string ToString() => string.Join(' ', Items.Select(NameOf));

    private static Scenario Of(int seed)
    {
        Random random = RandomOf(seed, "scenario");
        Item[] deployments = [OneProcess, OneProcess, Cluster, Item.Operators, Item.Operators, Item.Host];
        Item[] profiles = [Continuous, Continuous, Pipelined, Sequential];
        Scenario scenario = new(seed, [deployments[seed % deployments.Length], profiles[random.Next(profiles.Length)]]);
        foreach ((Item item, double odds, Func<Scenario, bool>? fits) in Choices)
        {
            scenario = random.NextDouble() < odds && fits?.Invoke(scenario) != false ? scenario.With(item) : scenario;
        }

        return scenario;
    }

    private Scenario With(Item item) => this with { Items = Items.Add(item) };

    // Neighbouring seeds of System.Random give similar first numbers, so the seed is hashed.
    private static Random RandomOf(int seed, string actor) => new(BitConverter.ToInt32(
        System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes($"{seed} {actor}"))));
}
