using Cloud.Execution.State;
using Cloud.Protocol.Committees;
using Cloud.Replica.Chains;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Fees;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;

namespace Cloud.Bench.Economics;

/// <summary>A new rollup with the product's publisher, poster, keeper and prover, on anvil in driven time.</summary>
internal sealed class DrivenRollup : IDisposable
{
    private const ulong PublicChainId = 1;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(2);

    private readonly RollupDeployment _deployment;
    private readonly L1Client _client;
    private readonly LmdbPublicationStore _store;
    private readonly Publisher _publisher;
    private readonly WorldState _followed;
    private readonly Follower _follower;
    private readonly BacklogPoster _poster;
    private readonly Prover _prover;
    private readonly Keeper _keeper;
    private readonly L1PriceWatch _prices;

    private DrivenRollup(PricedL1 l1, RollupPlan plan, RollupDeployment deployment, RollupKeys keys, string folder)
    {
        (L1, Keys, _deployment, _client) = (l1, keys, deployment, new L1Client(l1));
        Clock = RollupClock.Of(plan.ParametersFrom(Genesis.Timing.Genesis, default));
        Chain = new DrivenChain(deployment, keys.Validators, folder);
        _store = LmdbPublicationStore.Open(Path.Combine(folder, "publications"));
        _publisher = new Publisher(_client, [keys.Publisher], _store, new PublisherOptions
        {
            ChainId = AnvilProcess.ChainId,
            Rollup = Genesis.Rollup,
            Policy = new PublishingPolicy { MaxWaitBlocks = 0, MarginBlocks = 1, MaxInFlight = 12 },
            Backlog = Chain,
            Wait = PostDelay.RuleOf(PostDelay.Of(null, Genesis, PublicChainId), Genesis.Timing, Clock),
        });
        _followed = RebuiltRollup.OpenWorld(Path.Combine(folder, "follower"), Genesis);
        _follower =
            RebuiltRollup.Follow(deployment, _client, Chain.Blobs, _followed, Chain.Senders, TimeProvider.System);
        (_poster, _prover) = (OpenPoster(), OpenProver());
        _keeper = new Keeper(SenderOf(keys.Keeper), Genesis.Rollup, Clock);
        _prices = new L1PriceWatch(_client, Chain.Fees, new AlarmRegistry(TimeProvider.System), plan.L1Slot);
    }

    /// <summary>The default rollup on Ethereum, with its periods spelled out for anvil's chain id.</summary>
    public static RollupPlan Usual { get; } = RollupPlan.On(RollupPlan.EthereumSlot) with
    {
        MaxBacklog = TimeSpan.FromHours(1),
        ProofWindow = RollupPlan.On(RollupPlan.EthereumSlot).For(PublicChainId).ProofWindow,
    };

    public PricedL1 L1 { get; }

    public RollupKeys Keys { get; }

    public RollupClock Clock { get; }

    public DrivenChain Chain { get; }

    public GenesisConfig Genesis => _deployment.Genesis;

    /// <summary>L1 as of the last <see cref="MineAsync"/>.</summary>
    public WatcherView View => _follower.View ?? throw new InvalidOperationException("L1 has not been read.");

    /// <summary>Deploys a rollup on an anvil of its own, measures it, and removes both.</summary>
    public static async Task<T> RunAsync<T>(
        RollupPlan plan, L1Prices prices, Func<DrivenRollup, Task<T>> measure, CancellationToken cancellation)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("economics-");
        try
        {
            await using AnvilProcess anvil = await AnvilProcess.StartAsync([], cancellation);
            PricedL1 l1 = new(anvil, prices);
            RollupKeys keys =
                RollupKeys.LoadOrCreate(Path.Combine(folder.FullName, RollupKeys.FileName), plan.CommitteeSize);
            L1Block head = await l1.MineAsync(0, cancellation);
            RollupProvisioner provisioner =
                new(new L1Client(l1), AnvilProcess.ChainId, LocalL1.Rich, Poll, TimeProvider.System);
            ProvisioningOutcome outcome = await provisioner.DeployAsync(
                plan,
                keys,
                DateTimeOffset.FromUnixTimeSeconds((long)head.Timestamp + 3600),
                (time, token) => l1.MineAsync((ulong)time.ToUnixTimeSeconds(), token),
                cancellationToken: cancellation);
            RollupDeployment deployment = (outcome as ProvisioningOutcome.Deployed)?.Deployment
                ?? throw new InvalidOperationException($"The rollup was not deployed: {outcome}");
            _ = await l1.DrainAsync(cancellation);
            using DrivenRollup rollup = new(l1, plan, deployment, keys, folder.FullName);
            return await measure(rollup);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    public Committee CommitteeOf(ulong slot) => View.State.Committees[Clock.EpochOf(slot)];

    /// <summary>Makes an L1 block, and lets proposers, prover and keeper see it.</summary>
    public async Task MineAsync(ulong time, CancellationToken cancellation)
    {
        await _prices.ObserveAsync(await L1.MineAsync(time, cancellation), cancellation);
        do
        {
            _keeper.Learn((await _prover.StepAsync(cancellation)).Events);
            if (_follower.Halt is { } halt)
            {
                throw new InvalidOperationException($"The follower has halted: {halt}");
            }
        }
        while (_follower.View is null);
        Chain.Follow(View.State);
        await _keeper.TickAsync(View, cancellation);
    }

    /// <summary>Locks a slot, and queues its proposer's publication, which the publisher may hold back.</summary>
    public async Task LockAsync(ulong slot, CancellationToken cancellation)
    {
        Committee committee = CommitteeOf(slot);
        LockedCheckpoint locked = await Chain.LockAsync(slot, committee, cancellation);
        PublicationRequest request = new(
            new(locked.Header, default, new CommitteeTree(committee).ProposerProof(slot), 0, locked.Blobs),
            locked.Lock.Data!.Blobs.Hash,
            Clock.StartOf(slot),
            Clock.DeadlineOf(slot));
        await _publisher.Queue.EnqueueAsync(
            request.With(Chain.Sign(committee.ProposerAt(slot), request.DigestFor(Genesis.Context))), cancellation);
    }

    /// <summary>Lets publisher and poster send what is due.</summary>
    public async Task PostAsync(CancellationToken cancellation)
    {
        await _publisher.TickAsync(View, cancellation);
        _ = await _poster.StepAsync(View, cancellation);
        await _publisher.TickAsync(View, cancellation);
    }

    public void Dispose()
    {
        _followed.Dispose();
        _publisher.Dispose();
        _store.Dispose();
        Chain.Dispose();
    }

    private BacklogPoster OpenPoster() => new(
        _publisher,
        new PostingDrafter(
            _publisher,
            Chain,
            new BatchPacker(Chain, Chain, () => _follower.View),
            (member, batch) => Task.FromResult<BatchVote>(
                new BatchVote.Signed(Chain.Sign(member, batch.MessageOf(Genesis.Context).Digest))),
            Keys.Keeper,
            Genesis.Context,
            Clock),
        new LatePublisherOptions { Clock = Clock, Proposes = static _ => true },
        TimeProvider.System);

    private Prover OpenProver()
    {
        L1Sender sender = SenderOf(Keys.Prover);
        ProverOptions options = new()
        {
            ChainId = AnvilProcess.ChainId,
            Rollup = Genesis.Rollup,
            Verifier = _deployment.Verifier,
            Provers = [_deployment.Prover],
            Threshold = 1,
            Clock = Clock,
            Version = _deployment.Version,
        };
        ProverAccount account =
            new(new ProofReader(_client, Genesis.Rollup), sender, Genesis.Timing.L1Slot, TimeProvider.System);
        return new Prover(_follower, Keys.Prover, null, sender, options, account);
    }

    private L1Sender SenderOf(IL1Signer key) =>
        new(_client, key, AnvilProcess.ChainId, TimeSpan.FromMinutes(1), Poll, TimeProvider.System);
}
