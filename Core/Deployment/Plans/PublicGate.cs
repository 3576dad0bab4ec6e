using System.Security.Cryptography;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Inputs;
using Cloud.Execution.Processing;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.Silo.Rollups;
using static System.FormattableString;

namespace Cloud.Deployment.Plans;

/// <summary>What a rollup on a public L1 must have before anything is paid. It has no override.</summary>
internal static class PublicGate
{
    /// <summary>The name of the point that a proof needs no second implementation.</summary>
    internal const string SecondProvers = "second-provers";

    /// <summary>From here on, two rollups hardly ever draw the same chain id.</summary>
    private const int LeastDrawnChainId = 1_000_000_000;

    /// <summary>The characters of a password that may protect a copy which others can get.</summary>
    internal const int LeastPasswordLength = 15;

    private const string ScheduleProvers = "cloud govern schedule provers --prover ... --second-prover ...";
    private const string ScheduleStandby = "cloud govern schedule standby --prover ... --second-prover ...";

    /// <summary>Ethereum, Sepolia, Hoodi, and the L2 of development.</summary>
    private static readonly ulong[] KnownChainIds =
        [.. Enum.GetValues<L1Network>().Select(static network => (ulong)network), new RollupPlan().ChainId];

    /// <summary>A chain id for a plan that names none. It fits 31 bits, as some tools need.</summary>
    internal static ulong DrawChainId() => (ulong)RandomNumberGenerator.GetInt32(LeastDrawnChainId, int.MaxValue);

    /// <summary>Lists all that is open, so that one more attempt can meet it. On a development L1 nothing is.</summary>
    internal static IEnumerable<OpenPoint> Check(RollupPlan plan, Deployer deployer)
    {
        if (RollupPlan.IsDevelopmentChain(deployer.L1ChainId))
        {
            return [];
        }

        RollupSafeguards guards = plan.Safeguards;
        GuardingParties parties = guards.PartiesWith(plan.Owner ?? default, deployer.Keys.Prover);
        return
        [
            .. CheckChain(plan, deployer),
            .. deployer.IsL1Real ? RehearsalLeftovers.Check(plan, deployer) : [],

            // Without an owner's rights, that account still is the withdrawer of the first validators.
            .. CheckParties(parties with { Owner = plan.Owner ?? default }, deployer.Keys, guards.IsRenounced),
            .. CheckSeats(guards.OpenRegistration, canPayerStop: false),
        ];
    }

    /// <summary>The points that governance can change: for a plan, a running rollup, or a change of one.</summary>
    /// <param name="parties">An owner of zero is unknown or nobody.</param>
    /// <param name="own">The keys that fall together with the node.</param>
    /// <param name="isRenounced">Whether nobody can schedule a change.</param>
    internal static IEnumerable<OpenPoint> CheckParties(GuardingParties parties, OwnKeys own, bool isRenounced)
    {
        if (own.Others.Contains(parties.Owner) || (!parties.Owner.IsZero && parties.Owner == own.Prover))
        {
            yield return new(
                "owner",
                $"The owner {parties.Owner} is the payer or a key of the node, so whoever takes that machine can "
                    + "change every rule.",
                "Give --owner an account that is kept elsewhere, such as a multisig.",
                "cloud govern schedule owner ADDRESS");
        }

        if (isRenounced && parties.Council.IsZero)
        {
            yield return new(
                "council",
                "There is neither an owner nor a council, so nobody could replace a lost or hostile prover.",
                "Leave out --renounce, or name a --council.");
        }

        // A verifier of another kind has no provers to judge.
        if (parties.Proving is not { } provers)
        {
            yield break;
        }

        ProverSet[] sets = parties.Reserve is { Provers.IsEmpty: false } standby ? [provers, standby] : [provers];
        if (sets.Any(static set => set.SecondCount == 0))
        {
            bool isStandby = provers.SecondCount > 0;
            yield return new(
                SecondProvers,
                $"A proof{(isStandby ? " of the standby" : "")} needs no prover that runs preconf-prover, so one bug "
                    + "in the node's EVM can take all funds.",
                "Name such provers with --second-prover, and those of a standby with --standby-second-prover.",
                isStandby ? ScheduleStandby : ScheduleProvers);
        }

        // With this rule the node and its payer have one prover at most, so a second prover stands in their way.
        Address[] held = [.. sets.SelectMany(set => set.Provers.Where(own.Others.Contains)
            .Concat(set.Second.Where(key => key == own.Prover))).Distinct()];
        if (held.Length > 0)
        {
            yield return new(
                "own-provers",
                $"The payer or the node has the prover key {string.Join(", ", held)}, so it checks nothing.",
                "Give --prover, --second-prover and the standby's options keys that other machines hold.",
                held.Any(provers.Provers.Contains) ? ScheduleProvers : ScheduleStandby);
        }

        if (sets.Length == 1)
        {
            yield return new(
                "standby",
                "There is no standby to decide a veto or to take over, so one prover's key can end the chain.",
                "Name a standby with --standby-provers and --standby-second-prover.",
                ScheduleStandby);
        }

        if (!parties.Owner.IsZero && sets.Skip(1).Any(set => set.Provers.Contains(parties.Owner)))
        {
            yield return new(
                "owner-proves",
                $"The owner {parties.Owner} is a standby prover, so it gains a say in proofs by stopping the provers.",
                "Give the standby other keys than --owner.",
                ScheduleStandby);
        }
    }

    /// <summary>The points about who can register validators.</summary>
    /// <param name="isOpen">Whether anybody may.</param>
    /// <param name="canPayerStop">Whether the payer can register or exit more than a quorum can lack.</param>
    internal static IEnumerable<OpenPoint> CheckSeats(bool isOpen, bool canPayerStop)
    {
        if (isOpen)
        {
            yield return new(
                "open-registration",
                "Registration is open, so anybody with a few stakes can stop the chain.",
                "Leave out --open-registration, and name other operators with --validator.",
                "cloud govern schedule term open-registration off");
        }

        if (canPayerStop)
        {
            yield return new(
                "payer-seats",
                "The payer of the deployment can register or exit enough validators to stop the chain.",
                "Replace the validators whose withdrawer it is.",
                "cloud govern limit-seats 0 with the payer's key, after the validators whose withdrawer it is are "
                    + "replaced (cloud validator register --withdrawer)");
        }
    }

    private static IEnumerable<OpenPoint> CheckChain(RollupPlan plan, Deployer deployer)
    {
        if (!plan.UnbackedEther.IsZero)
        {
            yield return new(
                "unbacked",
                $"Block 0 has {EtherAmount.Text(plan.UnbackedEther)} that no deposit backs, so its holders could "
                    + "withdraw what others deposit.",
                "Leave out --fund and the balances in alloc, and fund accounts with cloud deposit.");
        }

        if (plan.Accounts.Any(static account => account.Address == Cheat.Address))
        {
            yield return new(
                "cheats",
                $"Block 0 has the account {Cheat.Address} of a development chain, through which anybody could take "
                    + "all funds.",
                "Leave that account out of alloc.");
        }

        if (plan.ChainId == deployer.L1ChainId || KnownChainIds.Contains(plan.ChainId)
            || RollupPlan.IsDevelopmentChain(plan.ChainId))
        {
            yield return new(
                "chain-id",
                Invariant($"Another chain has the chain id {plan.ChainId}, so its transactions could be replayed."),
                "Leave out --chain-id to draw one, or give one that no other chain has.");
        }

        // A plan that is not sound has its own refusal, and no parameters.
        RollupParameters? terms =
            plan.Check().IsEmpty ? plan.ParametersFrom(DateTimeOffset.UnixEpoch.AddDays(365), default) : null;
        if (plan.Safeguards.Council.GetValueOrDefault().IsZero && terms?.CloseDelay < terms?.SafeCloseDelay)
        {
            yield return new(
                "close-delay",
                "The close delay is shorter than the governance delay and the proof window together, so a stranger "
                    + "can close the chain before the owner has replaced lost keys.",
                Invariant($"Give a --close-delay of at least {terms.SafeCloseDelay}s, or name a --council."));
        }

        if (terms?.MinCommittee * 2 < terms?.CommitteeSize)
        {
            yield return new(
                "min-committee",
                "The smallest committee is less than half of a full one, so exits could make a few keys the quorum.",
                "Leave out --min-committee, or give at least half of the committee's size.");
        }

        if (!deployer.HasPassword)
        {
            yield return new(
                "password",
                Invariant($"There is no password of at least {LeastPasswordLength} characters, so whoever gets ")
                    + "a copy of the folder or the archive could have the rollup's keys.",
                $"Give the program that deploys {KeystoreFile.PasswordVariable} or --password-file.");
        }

        if (string.IsNullOrWhiteSpace(deployer.Archive))
        {
            yield return new(
                "archive",
                "There is no archive, so one lost disk would lock all deposits in once L1 has pruned the blobs.",
                "Give the program that deploys --blobs, with storage that outlives the machine.");
        }

        if (plan.Owner is null)
        {
            yield return new(
                "owner",
                "No owner is named, so the payer's key could change every rule, and exit validators.",
                "Give --owner an account that is kept elsewhere, such as a multisig.");
        }

        if (deployer.IsCouncilKey)
        {
            yield return new(
                "council-key",
                $"The council {plan.Safeguards.Council} is no contract on this L1, so one key could take all funds.",
                "Give --council a multisig.");
        }
    }
}

/// <summary>One reason why <see cref="PublicGate"/> refuses a plan, or why a running rollup has an alarm.</summary>
/// <param name="Name">The same for all findings of one rule.</param>
/// <param name="What">A sentence that says what is wrong, and why.</param>
/// <param name="Remedy">A sentence with the option that meets it in a plan.</param>
/// <param name="Command">What mends it in a rollup that runs; null where nothing can.</param>
internal sealed record OpenPoint(string Name, string What, string Remedy, string? Command = null)
{
    /// <inheritdoc/>
    public override string ToString() => $"{What} {Remedy}";
}

/// <summary>The keys that are lost or stolen together with a node.</summary>
/// <param name="Prover">The prover key of its data folder; zero while that is not made yet.</param>
/// <param name="Others">Its other keys, and the payer.</param>
internal sealed record OwnKeys(Address Prover, IReadOnlyCollection<Address> Others)
{
    internal static OwnKeys None { get; } = new(default, []);
}

/// <summary>What <see cref="PublicGate"/> must know of the program that deploys, and of its L1.</summary>
/// <param name="L1ChainId">Decides whether L1 is public.</param>
/// <param name="HasPassword">Whether the rollup's keys will be encrypted, with a long password.</param>
/// <param name="Archive">The text of <c>--blobs</c>; null for none.</param>
/// <param name="Keys">The node's keys as far as they exist, and the payer if it is known.</param>
/// <param name="IsCouncilKey">Whether the plan has a council that is no contract.</param>
/// <param name="IsL1Real">Whether L1 is a real network, and no local one with its chain id.</param>
internal sealed record Deployer(
    ulong L1ChainId, bool HasPassword, string? Archive, OwnKeys Keys, bool IsCouncilKey, bool IsL1Real = false);
