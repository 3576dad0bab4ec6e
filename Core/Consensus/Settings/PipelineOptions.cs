using Cloud.Duties;
using Cloud.Protocol.Proposing;

namespace Cloud.Consensus.Settings;

/// <summary>What a process decides by itself about its part in the slot pipeline. Nothing here changes what others accept.</summary>
public sealed record PipelineOptions
{
    /// <summary>The first slot in which the validators of this process sign: after a restore nobody knows what they signed before.</summary>
    public ulong SignFrom { get; init; }

    /// <summary>A repair may have lost the certificates of the slots before this one; 0 without a repair.</summary>
    internal ulong RepairedBefore { get; init; }

    /// <summary>How long the chain may go without a block where nothing happens on it; zero where each slot has one. The same as the replica's.</summary>
    public TimeSpan LongestRest { get; init; }

    /// <summary>Who gets the tips of the slots that its validators propose; null for the proposer's own key.</summary>
    public Address? FeeRecipient { get; init; }

    /// <summary>What its proposers decide by themselves.</summary>
    public ProposerOptions Proposer { get; init; } = new();

    /// <summary>Whether each validator re-executes every chunk by itself, on a fork of its own. Otherwise those of one process share one re-execution.</summary>
    public bool Isolated { get; init; }

    /// <summary>Whether the validators of this process attest chunks while they are built, and not only when they are sealed.</summary>
    public bool AttestsFlashblocks { get; init; }

    /// <summary>How often a silo enters the running slots and looks after its validators; above zero. A proposer whose silo dies is awake elsewhere after about this long.</summary>
    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How often a silo asks the others whether it can reach them; above zero. Where a process dies, the others know it after about this long.</summary>
    public TimeSpan PeerCheck { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a silo with validators may be silent until others take over its work, and it has to start again. Several times the longest pause of the collector. Others take over in another half a second.</summary>
    public TimeSpan PeerPatience { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>How long before its frame a slot is entered, so that its grain and its proposer are awake when it begins.</summary>
    public TimeSpan EnterAhead { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a message waits for its acknowledgement before it is sent again; doubled each time.</summary>
    public TimeSpan ResendAfter { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest wait before something is sent again.</summary>
    public TimeSpan LongestResend { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a call to another grain may take before it counts as lost.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a chunk's grain may take to answer a copy of its flashblocks. No flashblock waits for it.</summary>
    public TimeSpan FlashblockReplication { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How long what is in no hurry waits at the end of a slot: packing for L1, and clearing old slots. A small part of a slot, and another for each rollup of a process.</summary>
    public TimeSpan Stagger { get; init; }

    /// <summary>The same before a sealed chunk is attested: a part of the time between two attestations of its flashblocks.</summary>
    public TimeSpan ChunkStagger { get; init; }

    /// <summary>
    /// How long an own transaction waits in the pool before it is sent to the other silos again, since a stream may
    /// have lost it. Zero for never; in a <c>RollupNode</c>, for 3 s.
    /// </summary>
    public TimeSpan ResendTransactionsAfter { get; init; }

    /// <summary>Most events of the replica that wait until this process passes them on, from 1; what comes beyond is read again from there.</summary>
    public int MaxWaitingEvents { get; init; } = 16_384;

    /// <summary>Transactions that travel together on the stream, at most.</summary>
    public int MaxTransactionsPerItem { get; init; } = 256;

    /// <summary>Whether no client reads this silo, so that it needs gossip at once only while it proposes.</summary>
    internal bool MayStandBy { get; init; }

    /// <summary>The same with another <see cref="PeerPatience"/>. Each silo asks each, so with more patience they ask less often: five times within it, and once in a heartbeat at least.</summary>
    /// <param name="patience">How long a silo may be silent.</param>
    /// <returns>The options.</returns>
    public PipelineOptions WithPatience(TimeSpan patience) =>
        this with { PeerPatience = patience, PeerCheck = TimeSpan.FromTicks(Math.Max(PeerCheck.Ticks, Math.Min(patience.Ticks / 5, Heartbeat.Ticks))) };

    /// <summary>The wait before something is tried again.</summary>
    /// <param name="attempt">How often it was tried, from 1.</param>
    /// <returns>The wait.</returns>
    public TimeSpan BackOff(int attempt) => Backoff.After(attempt, ResendAfter, LongestResend);
}
