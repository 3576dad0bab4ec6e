using System.Text.Json;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Blobs;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Transactions;
using Cloud.Settlement.Watching;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Bench.Economics;

/// <summary>What a day on L1 costs a rollup with one transaction a minute and the defaults of a public L1.</summary>
/// <remarks>
/// The product's publisher, poster, keeper and prover send real transactions to anvil, whose time is driven. All gas
/// and blob gas is priced at 1 gwei.
/// </remarks>
internal sealed class QuietCell
{
    private const double GoalEther = 0.02;
    private const ulong PublicChainId = 1;

    /// <summary>Proofs after which the run ends. Each covers about four epochs.</summary>
    private const int Proofs = 2;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(2);

    private readonly AnvilProcess _anvil;
    private readonly RollupDeployment _deployment;
    private readonly RollupKeys _keys;
    private readonly RollupClock _clock;
    private readonly Dictionary<Address, (int Transactions, double Gas, double BlobGas)> _spent = [];
    private ulong _counted;

    private QuietCell(AnvilProcess anvil, RollupDeployment deployment, RollupKeys keys, RollupClock clock) =>
        (_anvil, _deployment, _keys, _clock) = (anvil, deployment, keys, clock);

    private GenesisConfig Genesis => _deployment.Genesis;

    /// <summary>Measures.</summary>
    /// <returns>Whether the day is within its goal.</returns>
    public static async Task<bool> RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("quiet-");
        try
        {
            await using AnvilProcess anvil = await AnvilProcess.StartAsync([], cancellation);
            TimeSpan l1Slot = TimeSpan.FromSeconds(12);
            RollupPlan usual =
                new RollupPlan { L1Slot = l1Slot, Slot = l1Slot * 6, Chunk = l1Slot / 2 }.For(PublicChainId);
            RollupPlan plan = usual with { MaxBacklog = TimeSpan.FromHours(1), ProofWindow = usual.ProofWindow };
            RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(folder.FullName, RollupKeys.FileName), 4);
            L1Block head = (await anvil.Client.GetBlockAsync(BlockTag.Latest, cancellation)).Require()!;
            ProvisioningOutcome outcome =
                await new RollupProvisioner(anvil.Client, AnvilProcess.ChainId, LocalL1.Rich, Poll, TimeProvider.System)
                    .DeployAsync(
                        FundedAccounts.AddTo(plan, 1, throughInbox: false),
                        keys,
                        DateTimeOffset.FromUnixTimeSeconds((long)head.Timestamp + 3600),
                        (time, token) => MineAtAsync(anvil, (ulong)time.ToUnixTimeSeconds(), token),
                        cancellationToken: cancellation);
            RollupDeployment deployment = (outcome as ProvisioningOutcome.Deployed)?.Deployment
                ?? throw new InvalidOperationException($"The rollup was not deployed: {outcome}");
            RollupClock clock = new(
                (ulong)deployment.Genesis.Timing.Genesis.ToUnixTimeSeconds(),
                (uint)plan.Slot.TotalSeconds,
                plan.EpochSlots,
                (uint)plan.InclusionWindow,
                (uint)plan.Committee.ValidatorSetLag,
                plan.ProofWindow);
            QuietCell cell = new(anvil, deployment, keys, clock);
            return await cell.MeasureAsync(bench, folder.FullName, cancellation);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task MineAtAsync(AnvilProcess anvil, ulong time, CancellationToken cancellation)
    {
        await anvil.AskAsync("anvil_setNextBlockBaseFeePerGas", ["0x3b9aca00"], cancellation);
        await anvil.AskAsync("evm_setNextBlockTimestamp", [time], cancellation);
        await anvil.AskAsync("evm_mine", [], cancellation);
    }

    private static double NumberOf(JsonElement receipt, string name) =>
        receipt.TryGetProperty(name, out JsonElement value) && value.GetString() is { } hex
            ? Convert.ToUInt64(hex, 16)
            : 0;

    private async Task<bool> MeasureAsync(BenchRun bench, string folder, CancellationToken cancellation)
    {
        using QuietChain chain = new(_deployment, _keys.Validators, folder);
        using LmdbPublicationStore store = LmdbPublicationStore.Open(Path.Combine(folder, "publications"));
        using Publisher publisher = new(_anvil.Client, [_keys.Publisher], store, new PublisherOptions
        {
            ChainId = AnvilProcess.ChainId,
            Rollup = Genesis.Rollup,
            Backlog = chain,
            Wait = PostDelay.RuleOf(PostDelay.Of(null, Genesis, PublicChainId), Genesis.Timing, _clock),
        });
        using WorldState followed = RebuiltRollup.OpenWorld(Path.Combine(folder, "follower"), Genesis);
        Follower follower = RebuiltRollup.Follow(
            _deployment, _anvil.Client, chain.Blobs, followed, new SenderCache(), TimeProvider.System);
        BacklogPoster poster = PosterOf(publisher, chain, follower);
        Prover prover = ProverOf(follower);
        Keeper keeper = new(SenderOf(_keys.Keeper), Genesis.Rollup, _clock);
        _counted = (await _anvil.Client.GetBlockAsync(BlockTag.Latest, cancellation)).Require()!.Number;
        List<BacklogStep.Posted> batches = [];
        HashSet<ulong> proven = [0];
        ulong slot = 0;
        while (proven.Count <= Proofs)
        {
            if (++slot > 6 * Proofs * _clock.EpochSlots)
            {
                throw new InvalidOperationException($"No proof came by slot {slot}: {follower.Halt}");
            }

            await MineAtAsync(_anvil, _clock.StartOf(slot) + (_clock.SlotDuration / 2), cancellation);
            do
            {
                keeper.Learn((await prover.StepAsync(cancellation)).Events);
            }
            while (follower.View is null);
            WatcherView view = follower.View;
            proven.Add(view.State.Proven.Record.Slot);
            chain.Follow(view.State);
            await keeper.TickAsync(view, cancellation);
            await ProposeAsync(publisher, chain, slot, view, cancellation);
            await publisher.TickAsync(view, cancellation);
            batches.AddRange((await poster.StepAsync(view, cancellation)).OfType<BacklogStep.Posted>());
            await publisher.TickAsync(view, cancellation);
            await CountAsync(view.Head.Number, cancellation);
        }

        // Each kind is spread over the slots that it has served.
        double ether = Report(bench, "checkpoints", _keys.Publisher.Address, follower.View!.State.Pending.Record.Slot)
            + Report(bench, "committees", _keys.Keeper.Address, _clock.EpochOf(slot - 1) * _clock.EpochSlots)
            + Report(bench, "proofs", _keys.Prover.Address, proven.Max());
        bench.AddHigherIsBetter("quiet: epochs measured", "", (double)slot / _clock.EpochSlots);
        bench.AddHigherIsBetter("quiet: transfers a minute", "", chain.Transfers * 60.0 / (slot * _clock.SlotDuration));
        bench.AddHigherIsBetter("quiet: chunks of a slot", "", Genesis.Timing.MaxChunksPerSlot);
        bench.AddHigherIsBetter("quiet: slots of a batch, fewest", "", batches.Min(static one => one.Checkpoints));
        bench.AddLowerIsBetter("quiet: blobs of a batch, most", "", batches.Max(static one => one.Blobs));
        bench.AddLowerIsBetter("quiet: fill of the last blob", "%", await FillAsync(chain, follower, cancellation));
        bench.AddLowerIsBetter("quiet: a day at 1 gwei, beside the goal", "mETH", ether * 1e3, GoalEther * 1e3);
        return ether <= GoalEther;
    }

    /// <summary>Locks a slot, and queues its proposer's publication, which the publisher has to hold back.</summary>
    private async Task ProposeAsync(
        Publisher publisher, QuietChain chain, ulong slot, WatcherView view, CancellationToken cancellation)
    {
        Committee committee = view.State.Committees[_clock.EpochOf(slot)];
        LockedCheckpoint locked = await chain.LockAsync(slot, committee, cancellation);
        PublicationRequest request = new(
            new(locked.Header, default, new CommitteeTree(committee).ProposerProof(slot), 0, locked.Blobs),
            locked.Lock.Data!.Blobs.Hash,
            _clock.StartOf(slot),
            _clock.DeadlineOf(slot));
        await publisher.Queue.EnqueueAsync(
            request.With(chain.Sign(committee.ProposerAt(slot), request.DigestFor(Genesis.Context))), cancellation);
    }

    private async Task CountAsync(ulong head, CancellationToken cancellation)
    {
        while (_counted < head)
        {
            string block = BlockTag.Of(++_counted).Text;
            foreach (JsonElement receipt in
                (await _anvil.AskAsync("eth_getBlockReceipts", [block], cancellation)).EnumerateArray())
            {
                Address from = Address.Parse(receipt.GetProperty("from").GetString()!);
                (int count, double gas, double blobGas) = _spent.GetValueOrDefault(from);
                _spent[from] =
                    (count + 1, gas + NumberOf(receipt, "gasUsed"), blobGas + NumberOf(receipt, "blobGasUsed"));
            }
        }
    }

    /// <returns>ETH a day.</returns>
    private double Report(BenchRun bench, string kind, Address key, ulong slots)
    {
        (int count, double gas, double blobGas) = _spent[key];
        double days = slots * _clock.SlotDuration / TimeSpan.FromDays(1).TotalSeconds;
        bench.AddLowerIsBetter($"quiet: {kind}, transactions a day", "", count / days);
        bench.AddLowerIsBetter($"quiet: {kind}, each", "gas", gas / count);
        if (blobGas > 0)
        {
            bench.AddLowerIsBetter($"quiet: {kind}, each", "blob gas", blobGas / count);
        }

        double ether = (gas + blobGas) / days / 1e9;
        bench.AddLowerIsBetter($"quiet: {kind}, a day at 1 gwei", "mETH", ether * 1e3);
        return ether;
    }

    private async Task<double> FillAsync(QuietChain chain, Follower follower, CancellationToken cancellation)
    {
        Hash256 posting = follower.View!.State.Pending.Transaction;
        L1TransactionData sent = (await _anvil.Client.GetTransactionAsync(posting, cancellation)).Require()!;
        BlobResult<BlobFrame> frame =
            BlobFrame.Decode((await chain.Blobs.FindAsync(sent.BlobHashes, cancellation))!.Value);
        return 100.0 * ((BlobResult<BlobFrame>.Ok)frame).Value.Body.Length / BlobSidecar.BlobLength;
    }

    private BacklogPoster PosterOf(Publisher publisher, QuietChain chain, Follower follower) => new(
        publisher,
        new PostingDrafter(
            publisher,
            chain,
            new BatchPacker(chain, chain, () => follower.View),
            (member, batch) => Task.FromResult<BatchVote>(
                new BatchVote.Signed(chain.Sign(member, batch.MessageOf(Genesis.Context).Digest))),
            _keys.Keeper,
            Genesis.Context,
            _clock),
        new LatePublisherOptions { Clock = _clock, Proposes = static _ => true },
        TimeProvider.System);

    private Prover ProverOf(Follower follower)
    {
        L1Sender sender = SenderOf(_keys.Prover);
        ProverOptions options = new()
        {
            ChainId = AnvilProcess.ChainId,
            Rollup = Genesis.Rollup,
            Verifier = _deployment.Verifier,
            Provers = [_deployment.Prover],
            Threshold = 1,
            Clock = _clock,
            Version = _deployment.Version,
        };
        ProverAccount account =
            new(new ProofReader(_anvil.Client, Genesis.Rollup), sender, Genesis.Timing.L1Slot, TimeProvider.System);
        return new Prover(follower, _keys.Prover, null, sender, options, account);
    }

    private L1Sender SenderOf(IL1Signer key) =>
        new(_anvil.Client, key, AnvilProcess.ChainId, TimeSpan.FromMinutes(1), Poll, TimeProvider.System);
}
