using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Promises;

/// <summary>What L1 alone shows about one slot of a rollup.</summary>
public sealed class SlotOnL1
{
    /// <summary>A slot is built up to two slots before it begins, and its faults can be reported at once.</summary>
    private const ulong SlotsAhead = 3;

    /// <summary>Seconds before genesis at which the search for events ends, if the deployment is not known.</summary>
    private const ulong BeforeGenesis = 7 * 24 * 3600;

    private readonly List<PostedCheckpoint> _posted = [];
    private readonly List<SignedStatement> _signatures = [];
    private readonly ulong _slot;

    private SlotOnL1(DeployedRollup deployed, ulong slot) => (Deployed, _slot) = (deployed, slot);

    /// <summary>Whether L1's newest checkpoint is of an earlier slot.</summary>
    public bool IsAwaited => IsBefore(View.State);

    internal DeployedRollup Deployed { get; }

    internal WatcherView View { get; private set; } = null!;

    internal Penalties Penalties { get; private set; } = null!;

    /// <summary>Wei for a unit of gas, at present.</summary>
    internal UInt256 GasPrice { get; private set; }

    /// <summary>The slot's checkpoint in L1's chain; null for none.</summary>
    internal PostedCheckpoint? Standing { get; private set; }

    /// <summary>What the blobs of <see cref="Standing"/> hold.</summary>
    internal CheckpointReading? Reading { get; private set; }

    /// <summary>The contract when its chain reached or passed the slot; null until then.</summary>
    internal RollupState? WhenPassed { get; private set; }

    /// <summary>The attestations in the blobs of all checkpoints that were posted for the slot.</summary>
    internal IReadOnlyList<SignedStatement> Signatures => _signatures;

    /// <summary>Reads the contract's events from shortly before a slot on.</summary>
    /// <param name="client">L1.</param>
    /// <param name="blobs">L1's blobs.</param>
    /// <param name="context">The rollup.</param>
    /// <param name="deployed">What its deployment fixed.</param>
    /// <param name="deploymentBlock">The L1 block of its deployment; null if it is not known.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What L1 shows. Blobs that are missing are no failure.</returns>
    public static async Task<SlotOnL1> ReadAsync(
        IL1Client client,
        IBlobSource blobs,
        SigningContext context,
        DeployedRollup deployed,
        ulong? deploymentBlock,
        ulong slot,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(deployed);
        SlotOnL1 found = new(deployed, slot);
        await found.WatchAsync(client, context.Rollup, deploymentBlock, cancellationToken).ConfigureAwait(false);
        found.Penalties = await Penalties.ReadAsync(client, context.Rollup, cancellationToken).ConfigureAwait(false);
        UInt256 tip = await client.GetPriorityFeeAsync(cancellationToken).ConfigureAwait(false);
        found.GasPrice = found.View.Head.BaseFeePerGas + tip;

        CheckpointReader reader = new(client, blobs, new SigningDomains(context), deployed.Clock.EpochSlots);
        foreach (PostedCheckpoint posted in found._posted)
        {
            // Whoever uses a signature recovers its key, so the attestations need no check here.
            CheckpointReading reading = await reader.ReadProvenAsync(posted, cancellationToken).ConfigureAwait(false);
            found.Reading = posted == found.Standing ? reading : found.Reading;
            if (reading is CheckpointReading.Readable { Attestations: { } quorum, Data.Header: var header })
            {
                found._signatures.AddRange(SignedStatement.In(quorum.ToCertificate(context, header)));
            }
        }

        return found;
    }

    /// <summary>The last block before a time, or block 0. An endpoint may have dropped old blocks.</summary>
    private static async Task<ulong> FindBlockAsync(
        IL1Client client, ulong timestamp, ulong head, CancellationToken cancellationToken)
    {
        (ulong low, ulong high) = (0, head);
        while (low < high)
        {
            ulong middle = high - ((high - low) / 2);
            L1Block? block = await client.GetBlockAsync(BlockTag.Of(middle), cancellationToken).ConfigureAwait(false);

            (low, high) = block is null || block.Timestamp < timestamp ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    private async Task WatchAsync(IL1Client client, Address rollup, ulong? deploymentBlock, CancellationToken token)
    {
        L1Block head = await client.GetHeadAsync(token).ConfigureAwait(false);
        RollupClock clock = Deployed.Clock;
        ulong earliest = clock.GenesisTime - Math.Min(clock.GenesisTime, BeforeGenesis);
        ulong from = clock.StartOf(_slot) - Math.Min(clock.StartOf(_slot), SlotsAhead * clock.SlotDuration);
        ulong deployment =
            deploymentBlock ?? await FindBlockAsync(client, earliest, head.Number, token).ConfigureAwait(false);
        ulong first = await FindBlockAsync(client, from, head.Number, token).ConfigureAwait(false);

        Hash256 firstParent = Deployed.FirstParent;
        WatcherOptions options = new() { Rollup = rollup, GenesisHash = firstParent, DeploymentBlock = deployment };
        first = Math.Min(first, head.Number - Math.Min(head.Number, (ulong)options.ReorgDepth));
        RollupWatcher watcher = new(client, options with { FirstBlock = first });
        do
        {
            ImmutableArray<WatchStep> steps = await watcher.PollAsync(token).ConfigureAwait(false);
            foreach (WatchStep.Added added in steps.OfType<WatchStep.Added>())
            {
                Observe(added.Block);
            }
        }
        while (watcher.View is null || watcher.Behind > 0);

        View = watcher.View;
        if (Standing is { } last && last.Number > View.State.Proven.Number && View.State.At(last.Number) != last)
        {
            Standing = null;
        }
    }

    private void Observe(WatchedBlock block)
    {
        WhenPassed = IsBefore(block.Before) && !IsBefore(block.After) ? block.After : WhenPassed;
        foreach (PostedCheckpoint posted in PostedCheckpoint.In(block.Header, block.Events.Select(static e => e.Log)))
        {
            if (posted.Record.Slot == _slot)
            {
                _posted.Add(Standing = posted);
            }
            else if (posted.Number <= Standing?.Number)
            {
                Standing = null;
            }
        }
    }

    // Checkpoint 0 has slot 0 without taking it.
    private bool IsBefore(RollupState state) => state.Pending.Number == 0 || state.Pending.Record.Slot < _slot;
}
