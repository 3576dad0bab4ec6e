using System.Collections.Immutable;
using Cloud.Deployment.Fees;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;
using Cloud.Execution.State;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;

namespace Cloud.Bench.Economics;

/// <summary>A new rollup with the product's publisher, poster, keeper and prover, on anvil in driven time.</summary>
internal sealed class DrivenRollup : IDisposable
{
    /// <summary>Wei that the key of a member or an outside prover begins with.</summary>
    public const ulong KeyFunds = 10_000_000_000_000_000_000;

    private const ulong PublicChainId = 1;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(2);
    private static readonly ImmutableArray<IL1Signer> Members = [KeyOf(1), KeyOf(2)];
    private static readonly ImmutableArray<IL1Signer> OutsideProvers = [KeyOf(3), KeyOf(4), KeyOf(5)];

    private readonly RollupDeployment _deployment;
    private readonly L1Client _client;
    private readonly Stack<IDisposable> _owned = [];
    private readonly Follower _follower;
    private readonly Prover[] _provers;
    private readonly Keeper _keeper;
    private readonly L1PriceWatch _prices;

    private DrivenRollup(PricedL1 l1, RollupPlan plan, RollupDeployment deployment, RollupKeys keys, string folder)
    {
        (L1, Keys, _deployment, _client) = (l1, keys, deployment, new L1Client(l1));
        Clock = RollupClock.Of(plan.ParametersFrom(Genesis.Timing.Genesis, default));
        Chain = new DrivenChain(deployment, keys.Validators, folder);
        bool isShared = !plan.Safeguards.Provers.IsEmpty;
        ProverKeys = isShared ? OutsideProvers : [keys.Prover];
        _provers = [.. ProverKeys.Select(key => OpenProver(key, folder))];
        _follower = _provers[0].Follower;
        IL1Signer[] payers = [keys.Publisher, .. isShared ? Members : []];
        Operators =
        [
            .. payers.Select((key, place) =>
                OpenOperator(key, [.. keys.Signers.Where((_, seat) => seat % payers.Length == place)], folder)),
        ];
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

    /// <summary>The founder, and then the members.</summary>
    public ImmutableArray<DrivenOperator> Operators { get; }

    public ImmutableArray<IL1Signer> ProverKeys { get; }

    public RollupClock Clock { get; }

    public DrivenChain Chain { get; }

    public GenesisConfig Genesis => _deployment.Genesis;

    /// <summary>L1 as of the last <see cref="MineAsync"/>.</summary>
    public WatcherView View => _follower.View ?? throw new InvalidOperationException("L1 has not been read.");

    /// <summary>A plan for three operators and three outside provers.</summary>
    public static RollupPlan Shared(RollupPlan plan) => plan with
    {
        Safeguards = plan.Safeguards with { Provers = [.. OutsideProvers.Select(static key => key.Address)] },
    };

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
            foreach (IL1Signer key in Members.Concat(OutsideProvers))
            {
                await l1.SetBalanceAsync(key.Address, KeyFunds, cancellation);
            }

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
            _keeper.Learn((await _provers[0].StepAsync(cancellation)).Events);
            if (_follower.Halt is { } halt)
            {
                throw new InvalidOperationException($"The follower has halted: {halt}");
            }
        }
        while (_follower.View is null);
        foreach (Prover other in _provers.Skip(1))
        {
            _ = await other.StepAsync(cancellation);
        }

        Chain.Follow(View.State);
        await _keeper.TickAsync(View, cancellation);
    }

    /// <summary>Locks a slot, and queues its proposer's publication, which the publisher may hold back.</summary>
    public async Task LockAsync(ulong slot, CancellationToken cancellation)
    {
        Committee committee = CommitteeOf(slot);
        LockedCheckpoint locked = await Chain.LockAsync(slot, committee, cancellation);
        LockedBlobs named = locked.Lock.Data!.Blobs;
        PublicationRequest request = new(
            new(locked.Header, default, new CommitteeTree(committee).ProposerProof(slot), 0, locked.Blobs)
            {
                VersionedHashes = named.VersionedHashes,
            },
            named.Hash,
            Clock.StartOf(slot),
            Clock.DeadlineOf(slot));
        await OperatorOf(slot).Publisher.Queue.EnqueueAsync(
            request.With(Chain.Sign(committee.ProposerAt(slot), request.DigestFor(Genesis.Context))), cancellation);
    }

    /// <summary>Lets publisher and poster send what is due.</summary>
    public async Task PostAsync(CancellationToken cancellation)
    {
        foreach ((_, _, Publisher publisher, BacklogPoster poster) in Operators)
        {
            await publisher.TickAsync(View, cancellation);
            _ = await poster.StepAsync(View, cancellation);
            await publisher.TickAsync(View, cancellation);
        }
    }

    public L1Sender SenderOf(IL1Signer key) =>
        new(_client, key, AnvilProcess.ChainId, TimeSpan.FromMinutes(1), Poll, TimeProvider.System);

    public void Dispose()
    {
        while (_owned.TryPop(out IDisposable? part))
        {
            part.Dispose();
        }

        Chain.Dispose();
    }

    private static IL1Signer KeyOf(byte number) =>
        ((KeyResult.Loaded)LocalSigner.Create(Keccak256.Hash([number]).ToArray())).Signer;

    private DrivenOperator OperatorOf(ulong slot) =>
        Operators.First(one => one.Validators.Any(key => key.Address == CommitteeOf(slot).ProposerAt(slot)));

    private DrivenOperator OpenOperator(IL1Signer key, ImmutableArray<IL1Signer> validators, string folder)
    {
        LmdbPublicationStore store = LmdbPublicationStore.Open(Path.Combine(folder, $"publications-{key.Address}"));
        _owned.Push(store);
        Publisher publisher = new(_client, [key], store, new PublisherOptions
        {
            ChainId = AnvilProcess.ChainId,
            Rollup = Genesis.Rollup,
            Policy = new PublishingPolicy { MaxWaitBlocks = 0, MarginBlocks = 1, MaxInFlight = 12 },
            Backlog = Chain,
            Wait = PostDelay.RuleOf(PostDelay.Of(null, Genesis, PublicChainId), Genesis.Timing, Clock),
        });
        _owned.Push(publisher);
        PostingDrafter drafter = new(
            publisher,
            Chain,
            new BatchPacker(Chain, Chain, () => _follower.View),
            (member, batch) => Task.FromResult<BatchVote>(
                new BatchVote.Signed(Chain.Sign(member, batch.MessageOf(Genesis.Context).Digest))),
            Keys.Keeper,
            Genesis.Context,
            Clock);
        LatePublisherOptions turns = new()
        {
            Clock = Clock,
            Proposes = slot => Operators.Length == 1
                || (View.State.Committees.ContainsKey(Clock.EpochOf(slot)) && OperatorOf(slot).Key == key.Address),
        };
        return new(key.Address, validators, publisher, new(publisher, drafter, turns, TimeProvider.System));
    }

    private Prover OpenProver(IL1Signer key, string folder)
    {
        WorldState world = RebuiltRollup.OpenWorld(Path.Combine(folder, $"follower-{key.Address}"), Genesis);
        _owned.Push(world);
        Follower follower =
            RebuiltRollup.Follow(_deployment, _client, Chain.Blobs, world, Chain.Senders, TimeProvider.System);
        L1Sender sender = SenderOf(key);
        ProverOptions options = new()
        {
            ChainId = AnvilProcess.ChainId,
            Rollup = Genesis.Rollup,
            Verifier = _deployment.Verifier,
            Provers = [.. ProverKeys.Select(static one => one.Address)],
            Threshold = (ProverKeys.Length / 2) + 1,
            Clock = Clock,
            Contract = _deployment.Contract,
        };
        ProverAccount account =
            new(new ProofReader(_client, Genesis.Rollup), sender, Genesis.Timing.L1Slot, TimeProvider.System);
        return new Prover(follower, key, null, sender, options, account);
    }
}
