using System.Collections.Immutable;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Plans;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Time;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Descriptions;

/// <summary>Every choice about a new rollup. The file, its schema, the request and the options follow.</summary>
internal static partial class RollupFields
{
    internal const string NameRule =
        "A name has 1 to 40 lowercase letters, digits and hyphens, and begins with a letter.";

    private const FieldUse OwnMachine = FieldUse.Init | FieldUse.Deploy;

    private static readonly UInt256 TestFunds = UInt256.Parse("10000000000000000000000");

    /// <summary>In the order in which they are applied and written.</summary>
    /// <remarks>The capacity comes before the second provers, since these change the default that it reads.</remarks>
    internal static ImmutableArray<RollupField> All { get; } =
        [.. Identity(), .. Chain(), .. Periods(), .. Provers(), .. Roles(), .. Money(), .. Operation()];

    internal static RollupField Named(string name) => All.Single(field => field.Name == name);

    /// <summary>Whether a text can name a folder, a service and a label of a host name (RFC 1035).</summary>
    internal static bool IsName(string text) => NameForm().IsMatch(text);

    private static RollupField[] Identity() =>
    [
        new("name", FieldForm.Text, "The rollup's name, for its services and at a host") { Use = FieldUse.Init },
        new("title", FieldForm.Text, "What dashboard and wallets call it (default: its name)")
        {
            Use = FieldUse.Init | FieldUse.Create,
        },
        new(
            "network",
            FieldForm.Choice<L1Network>("mainnet", "sepolia", "hoodi"),
            "mainnet, sepolia or hoodi: nothing is paid on another L1"),
        new("l1Block", FieldForm.Duration, "Time between L1's blocks (default: 12s)") { Use = OwnMachine },

        // Some tools keep a chain id in 32 bits.
        Number(
            "chainId",
            (1, int.MaxValue),
            "Chain id of the L2 (default: a random one; cloud deploy takes 7357 on a development chain)",
            static (plan, id) => plan with { ChainId = (ulong)id }),
    ];

    private static RollupField[] Chain() =>
    [
        Number(
            "committee",
            PlanRanges.Committee,
            "Members of the committee, 1 to 128 (default: 4)",
            static (plan, size) => plan with { CommitteeSize = size }),
        Of<TimingProfile>(
            "profile",
            FieldForm.Choice<TimingProfile>("continuous", "pipelined", "sequential"),
            "continuous, pipelined or sequential (default: continuous)",
            static (plan, profile) => plan with { Profile = profile }),
        Duration(
            "slot", "Duration of a slot (default: six L1 blocks)", static (plan, time) => plan with { Slot = time }),
        Duration(
            "chunk",
            "Duration of a chunk, an L2 block (default: 1s; up to 6s under a gas target below 6)",
            static (plan, time) => plan with { Chunk = time }),
        Number(
            "maxGas",
            PlanRanges.Gas,
            "Gas target of a new rollup in Mgas/s. Choose what your slowest node can execute. Blocks can use twice as "
            + "much for a while, at a rising base fee (default: 150, or 7,000 transfers/s; "
            + $"{RollupCapacity.SecondProverMegagas} with second provers, and at least 4 Mgas for each chunk)",
            static (plan, gas) => plan with { Capacity = plan.Capacity.With(gas, null, null) }),
        Number(
            "maxData",
            PlanRanges.Data,
            "Compressed transaction data that a new rollup posts to L1, in kB/s. It limits L1 costs; a transfer is "
            + "0.08 kB (default: what its blobs hold)",
            static (plan, data) => plan with { Capacity = plan.Capacity.With(null, data, null) }),
        Number(
            "maxBlobs",
            PlanRanges.Blobs,
            "Maximum blobs per slot of a new rollup. Choose what L1 has room for; one transaction carries 6 (default: "
            + "9 for each L1 block in a slot, at most 54)",
            static (plan, blobs) => plan with { Capacity = plan.Capacity.With(null, null, blobs) }),
        Of<IngestMode>(
            "ingest",
            FieldForm.Choice<IngestMode>("leader", "certified"),
            "Who accepts transactions on a new rollup: the slot's proposer (leader), or every validator, in batches "
            + "that a quorum stores (certified) (default: leader)",
            static (plan, mode) => plan with { Ingest = mode }),
        Duration(
            "batchInterval",
            "With --ingest certified: time between two batches of one validator, at least 20ms (default: 250ms)",
            static (plan, time) => plan with { BatchInterval = time }),
        Of<BatchScheme>(
            "batchSignatures",
            FieldForm.Choice<BatchScheme>("ecdsa", "bls"),
            "With --ingest certified: signature scheme of certificates, ecdsa (65 bytes per signer) or bls (96 bytes "
            + "in total) (default: ecdsa)",
            static (plan, scheme) => plan with { BatchScheme = scheme }),
        Of<JsonElement>(
            "alloc",
            FieldForm.Document,
            "The accounts of block 0, like alloc in geth's genesis file. The option names a JSON file",
            static (plan, alloc) => plan with { Accounts = GenesisAlloc.Read(alloc) }),
        Accounts(
            "fund",
            "--fund",
            "On a development chain: an account that gets 10000 ETH in the L2 genesis, which nothing on L1 backs; can "
            + "be repeated",
            static (plan, accounts) => plan with
            {
                Accounts = [.. plan.Accounts, .. accounts.Distinct().Select(one => new GenesisAccount(one, TestFunds))],
            }),
        Of<bool>(
            "predeploys",
            FieldForm.Flag,
            "Multicall3, WETH, Permit2 and the other predeploys are in block 0, unless this is false or the option "
            + "is given",
            static (plan, isWith) => plan with { WithPredeploys = isWith }) with { Option = "--no-predeploys" },
    ];

    private static RollupField[] Periods() =>
    [
        Duration(
            "maxBacklog",
            "How long a new rollup may run ahead of L1 on locked checkpoints, up to 1024 slots (default: 1h; 6 slots "
            + "on a development chain)",
            static (plan, time) => plan with { MaxBacklog = time }),
        Of<TimeSpan>(
            "longestRest",
            FieldForm.DurationFromZero,
            "How long the unused chain goes without a block, up to 1d; 0 posts in every slot (default: each node's "
            + "Silo:LongestRest; 1h at a host)",
            static (plan, time) => plan with { LongestRest = time }),
        Number(
            "epochSlots",
            PlanRanges.EpochSlots,
            "Slots per epoch, 1 to 1024; one proof covers an epoch (default: those of --max-backlog; 4 on a "
            + "development chain)",
            static (plan, slots) => plan with { EpochSlots = (uint)slots }),
        Number(
            "proofWindow",
            PlanRanges.ProofWindow,
            "Proof window: how many epochs after its end an epoch can still be proven (default: those of 7 days)",
            static (plan, epochs) => plan with { ProofWindow = (uint)epochs }),
        Duration(
            "withdrawalDelay",
            "Time from a withdrawal's proof on L1 to its payment (default: 60m)",
            static (plan, time) => plan with { WithdrawalDelay = time }),
        Duration(
            "challengePeriod",
            "Time in which a proof can be vetoed, unless all provers have signed it (default: 3d)",
            Guard<TimeSpan>(static (guards, time) => guards with { ChallengePeriod = time })),
        Duration(
            "closeDelay",
            "Time without a proof after which anyone may begin to end the chain; at least the proof window plus one "
            + "epoch (default: 30d)",
            static (plan, time) => plan with { CloseDelay = time }),
        Duration(
            "governanceDelay",
            "Time from the scheduling of a change to its execution (default: what leaves users 7 days to react, 16d)",
            Guard<TimeSpan>(static (guards, time) => guards with { GovernanceDelay = time })),
        Duration(
            "maxPause",
            "Time that the guardian's pause lasts, at most 14d (default: 3d)",
            Guard<TimeSpan>(static (guards, time) => guards with { MaxPause = time })),
        Duration(
            "absenceWindow",
            "Time in which a validator that is reported absent can answer (default: 4d)",
            Guard<TimeSpan>(static (guards, time) => guards with { AbsenceWindow = time })),
    ];

    private static RollupField[] Provers() =>
    [
        Accounts(
            "provers",
            "--prover",
            "A prover that runs cloud prove, and can also veto a proof; can be repeated (default: the node's own key; "
            + "cloud init makes two)",
            Guard<ImmutableArray<Address>>(static (guards, keys) => guards with { Provers = keys })),
        Threshold("threshold", "Provers", static (guards, count) => guards with { Threshold = count }),
        Accounts(
            "secondProvers",
            "--second-prover",
            "A prover that runs preconf-prover, the second implementation; can be repeated (default: none; cloud init "
            + "makes two)",
            Guard<ImmutableArray<Address>>(static (guards, keys) => guards with { SecondProvers = keys })),
        Threshold(
            "secondThreshold", "Second provers", static (guards, count) => guards with { SecondThreshold = count }),
        Accounts(
            "standbyProvers",
            "--standby-provers",
            "Provers that take over when proofs have stopped; can be repeated (default: none; cloud init makes one)",
            Guard<ImmutableArray<Address>>(static (guards, keys) => guards with { StandbyProvers = keys })),
        Threshold(
            "standbyThreshold", "Standby provers", static (guards, count) => guards with { StandbyThreshold = count }),
        Accounts(
            "standbySecondProvers",
            "--standby-second-prover",
            "A standby prover that runs preconf-prover; can be repeated (default: none; cloud init makes one)",
            Guard<ImmutableArray<Address>>(static (guards, keys) => guards with { StandbySecondProvers = keys })),
        Threshold(
            "standbySecondThreshold",
            "Second provers of the standby",
            static (guards, count) => guards with { StandbySecondThreshold = count }),
        Duration(
            "standbyDelay",
            "Time without a proof after which the standby can take over (default: 2d)",
            Guard<TimeSpan>(static (guards, time) => guards with { StandbyDelay = time })),
    ];

    private static RollupField[] Roles() =>
    [
        Of<Address>(
            "owner",
            FieldForm.Account,
            "Who schedules changes, and can exit the first validators for their stakes. A public L1 needs one that is "
            + "not the payer (default: the payer)",
            static (plan, owner) => plan with { Owner = owner }),
        Of(
            "renounce",
            FieldForm.Flag,
            "Let no owner change the rollup, ever. A public L1 needs a --council then",
            Guard<bool>(static (guards, isRenounced) => guards with { IsRenounced = isRenounced })),
        Of(
            "guardian",
            FieldForm.Account,
            "Who can pause payouts (default: nobody)",
            Guard<Address>(static (guards, guardian) => guards with { Guardian = guardian })),
        Of(
            "council",
            FieldForm.Account,
            "A multisig that can replace all code at once, and so take all funds, while the chain is stalled or "
            + "vetoed (default: nobody)",
            Guard<Address>(static (guards, council) => guards with { Council = council })),
        new(
            "validators",
            FieldForm.Account,
            "A first validator whose key another operator or --signer holds; can be repeated. The data folder gets "
            + "keys for the rest of --committee")
        {
            Option = "--validator",
            IsList = true,
            Use = OwnMachine,
        },
        Number(
            "minCommittee",
            PlanRanges.Committee,
            "Fewest validators at the start, and after a removal (default: half of --committee)",
            Guard<int>(static (guards, size) => guards with { MinCommittee = size })),
        Of(
            "openRegistration",
            FieldForm.Flag,
            "On a development chain: let anybody register a validator",
            Guard<bool>(static (guards, isOpen) => guards with { OpenRegistration = isOpen })),
    ];

    private static RollupField[] Money() =>
    [
        Of(
            "stake",
            FieldForm.Ether,
            "ETH that a validator deposits (default: 1)",
            Guard<UInt256>(static (guards, wei) => guards with { Stake = wei })),
        Number(
            "withholdingPenalty",
            PlanRanges.Penalty,
            "Share of its stake, in basis points, that a proposer loses for skipping a locked checkpoint after "
            + "somebody has demanded that one on L1; 0 for none (default: 1700)",
            static (plan, share) => plan with { WithholdingPenalty = (ushort)share }),
        Of<Address>(
            "feeRecipient",
            FieldForm.Account,
            "Who gets the tips on the L2 and the treasury's surplus on L1 (default: --owner, who on a public L1 gets "
            + "the tips with that surplus; without an owner, the proposer and the payer)",
            static (plan, recipient) => plan with { FeeRecipient = recipient }),
        Of<UInt256>(
            "keyFunds",
            FieldForm.Ether,
            "ETH that each of the node's three keys gets for gas on L1; at most 1 for its prover key if that is no "
            + "prover. The fees refill them up to that (default: 10; cloud init writes 1 for a test network)",
            static (plan, wei) => plan with { KeyFunds = wei }) with { Use = FieldUse.Init | FieldUse.Deploy },
        Of<UInt256>(
            "proverFunds",
            FieldForm.Ether,
            "ETH that each named prover gets for gas on L1, the standby's too (default: 0; cloud init writes 0.5)",
            static (plan, wei) => plan with { NamedProverFunds = wei }) with { Use = FieldUse.Init | FieldUse.Deploy },
    ];

    private static RollupField[] Operation() =>
    [
        new(
            "blobs",
            FieldForm.Text,
            "The node's archive: a folder, an Azure Blob container (https://ACCOUNT.blob.core.windows.net/NAME) or an "
            + "S3 bucket (s3://BUCKET/PREFIX). A public L1 needs one (default: PRECONF_BLOBS)") { Use = OwnMachine },
        new("domain", FieldForm.HostName, "The gateway's public name, for which a proxy serves TLS (default: none)")
        {
            Use = FieldUse.Init,
        },
        new(
            "port",
            FieldForm.Number(1024, 65_533),
            "The gateway's port on 127.0.0.1. The alerts take the next two (default: 8080)") { Use = FieldUse.Init },
        new("budgetEther", FieldForm.Ether, "Most ETH that a host pays for stakes, gas and keys (default: 10)")
        {
            Option = "--budget",
            Use = FieldUse.Create,
        },
        Quota("perDay", "A host's daily quota of JSON-RPC units (default: none)"),
        Quota("perMonth", "A host's monthly quota of JSON-RPC units (default: none)"),
        Quota(
            "keylessPerDay",
            "A host's daily quota of JSON-RPC units for all callers without an API key (default: a tenth of the "
            + "rollup's quota, or else 100000 for each IP address; no access if the host requires keys)"),

        // A field, because a host would ignore a query parameter that it does not know, and pay.
        new("dryRun", FieldForm.Flag, "Check the plan, print its cost at today's prices, and pay nothing")
        {
            Use = FieldUse.Deploy | FieldUse.Create,
        },
    ];

    private static RollupField Of<T>(string name, FieldForm form, string help, Func<RollupPlan, T, RollupPlan> apply) =>
        new(name, form, help) { Apply = (plan, value) => apply(plan, (T)value) };

    private static RollupField Number(
        string name, (int Least, int Most) range, string help, Func<RollupPlan, int, RollupPlan> apply) =>
        Of<long>(name, FieldForm.Number(range.Least, range.Most), help, (plan, number) => apply(plan, (int)number));

    private static RollupField Duration(string name, string help, Func<RollupPlan, TimeSpan, RollupPlan> apply) =>
        Of(name, FieldForm.Duration, help, apply);

    private static RollupField Accounts(
        string name, string option, string help, Func<RollupPlan, ImmutableArray<Address>, RollupPlan> apply) =>
        Of(name, FieldForm.Account, help, apply) with { Option = option, IsList = true };

    private static RollupField Threshold(string name, string who, Func<RollupSafeguards, int, RollupSafeguards> set) =>
        Number(
            name,
            PlanRanges.Provers,
            $"{who} that a proof needs (default: more than half; cloud init writes 1 for a pair)",
            Guard(set));

    private static RollupField Quota(string name, string help) =>
        new(name, FieldForm.Number(0, long.MaxValue), help) { Use = FieldUse.Create };

    private static Func<RollupPlan, T, RollupPlan> Guard<T>(Func<RollupSafeguards, T, RollupSafeguards> set) =>
        (plan, value) => plan with { Safeguards = set(plan.Safeguards, value) };

    [GeneratedRegex(@"\A[a-z](?:[a-z0-9-]{0,38}[a-z0-9])?\z")]
    private static partial Regex NameForm();
}
