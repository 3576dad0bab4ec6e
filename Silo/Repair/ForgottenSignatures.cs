using System.Collections.Immutable;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.Watching;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cloud.Silo.Repair;

/// <summary>Finds out at a start whether the folder's slashing-protection database is an old copy.</summary>
/// <remarks>
/// Its keys would skip what they have committed, which costs stake. A repair makes them sit out as after a restore.
/// </remarks>
/// <param name="repair">The node's repairs.</param>
/// <param name="stored">The chain that the folder had at the start.</param>
/// <param name="storage">The database.</param>
/// <param name="grains">Names the validators' records.</param>
/// <param name="keys">The validators.</param>
/// <param name="rollup">The rollup.</param>
/// <param name="options">Says whether the folder was restored.</param>
/// <param name="time">The clock.</param>
internal sealed class ForgottenSignatures(
    NodeRepair repair,
    ReplicaView stored,
    [FromKeyedServices(GrainStates.Storage)] IGrainStorage storage,
    RollupGrains grains,
    IValidatorKeys keys,
    RollupSettings rollup,
    PipelineOptions options,
    TimeProvider time) : ILifecycleParticipant<ISiloLifecycle>
{
    private readonly (Address Key, ulong Slot)[] _built =
    [
        .. stored.Recent.Select(static block => block.Proposal?.Header).OfType<ChunkHeader>()
            .Select(static chunk => (chunk.Producer, chunk.Slot)).Distinct(),
    ];

    private readonly DateTimeOffset _startedAt = time.GetUtcNow();
    private readonly TaskCompletionSource<ulong> _unsignedFrom = new();
    private ImmutableArray<Address> _own = [];

    internal static void AddTo(IServiceCollection services, NodeRepair repair) => services
        .AddSingleton(all => ActivatorUtilities.CreateInstance<ForgottenSignatures>(
            all, repair, all.GetRequiredService<ReplicaNode>().View))
        .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(
            static all => all.GetRequiredService<ForgottenSignatures>());

    // The storage is open by then, and no validator has written yet.
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(ForgottenSignatures), ServiceLifecycleStage.BecomeActive - 1, _ => ReadAsync());

    /// <summary>Stops the node for a repair if L1 has a signature that the database did not know.</summary>
    /// <returns>Whether the node goes on.</returns>
    internal async Task<bool> CheckAsync(RollupState l1, CancellationToken token)
    {
        // The voting rules distrust an empty database by themselves once L1 has a checkpoint.
        ulong unsignedFrom = await _unsignedFrom.Task.WaitAsync(token).ConfigureAwait(false);
        return Check(
            l1.Checkpoints.Where(posted => unsignedFrom > 0 && WasSignedBeforeStart(posted, l1))
                .Select(static posted => posted.Record.Slot),
            unsignedFrom);
    }

    private bool WasSignedBeforeStart(PostedCheckpoint posted, RollupState l1)
    {
        ulong slot = posted.Record.Slot;
        if (l1.Committees.GetValueOrDefault(rollup.Committees.EpochOf(slot)) is not { } committee)
        {
            return false;
        }

        // Until a checkpoint is proven, only its proposer vouches for its sign-offs.
        return _own.Contains(committee.ProposerAt(slot))
            ? rollup.Timetable.Consensus.FrameEnd(slot) < _startedAt
            : posted == l1.Proven && (long)posted.Timestamp < _startedAt.ToUnixTimeSeconds()
                && committee.Members.Except(_own).Count() < committee.Quorum;
    }

    private async Task ReadAsync()
    {
        (_own, ulong unsignedFrom) = (keys.Validators, options.SignFrom);
        foreach (Address key in _own)
        {
            GrainState<LedgerState> found = new(new LedgerState());
            await storage.ReadStateAsync(GrainStates.Ledger, grains.Validator(key).GetGrainId(), found)
                .ConfigureAwait(false);
            LedgerState ledger = found.State ?? new LedgerState();
            unsignedFrom = ledger.Signed.Select(static entry => entry.Slot).Concat(ledger.Terms ?? [])
                .Select(static slot => slot + 1).Concat(ledger.Watermarks)
                .Append(ledger.Votes?.ToState().IsEmpty == false ? 1UL : 0).Append(unsignedFrom).Max();
        }

        _ = Check(posted: [], unsignedFrom);
        _unsignedFrom.SetResult(unsignedFrom);
    }

    private bool Check(IEnumerable<ulong> posted, ulong unsignedFrom)
    {
        ulong? newest = _built.Where(one => _own.Contains(one.Key)).Select(static one => one.Slot).Concat(posted)
            .Where(slot => slot >= unsignedFrom).Max(static slot => (ulong?)slot);
        if (newest is { } slot)
        {
            repair.OnForgottenSignature(slot);
        }

        return newest is null;
    }
}
