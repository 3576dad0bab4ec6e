using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Rollups;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Settlement.Joining;

/// <summary>Fetches <c>rollup.json</c> and <c>genesis.json</c> from peers or L1, and checks them against L1.</summary>
/// <remarks>L1 lacks the genesis file of an older rollup, so all peers that answer must also agree.</remarks>
/// <param name="l1">The caller's own L1.</param>
public sealed class RollupAdopter(IL1Client l1)
{
    /// <summary>What a user has to check after an adoption, where L1 does not record the genesis file.</summary>
    public const string Caveat = "L1 confirms the contract, block 0 and the timing. It does not record the chain ID, "
        + "the fee rules or the limits: compare the checksum of genesis.json with the operator's.";

    // More L1 blocks than lie between the creation of a rollup and its first slot.
    private const ulong DeploymentBlocks = 400;

    private const string OtherPeer = "Check that --l1 is the rollup's L1. If it is, do not trust this peer.";

    /// <summary>Finds why a rollup cannot have members of other operators.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <returns>Null if it can have them.</returns>
    public static Adoption.Refused? RefuseMembers(RollupDeployment deployment)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        return deployment.Contract.LocksNameBlobs ? null : new(
            Invariant($"The rollup {deployment.Genesis.Rollup} has contracts of version {deployment.Version}, ")
                + "so other installations cannot join its committee.",
            "Follow it with --follow, or ask its operator to host your validator.");
    }

    /// <summary>Finds why a peer's rollup is not the one that the user means.</summary>
    /// <remarks>Anybody can deploy a rollup that L1 confirms, so on a public L1 a peer's word is not enough.</remarks>
    /// <param name="offered">What the peers run.</param>
    /// <param name="meant">The address that the user has given; null for none.</param>
    /// <param name="option">Where the user gives it.</param>
    internal static Adoption.Refused? RefuseUnmeant(RollupDeployment offered, Address? meant, string option) =>
        meant == offered.Genesis.Rollup || (meant is null && RollupPlan.IsDevelopmentChain(offered.L1ChainId)) ? null
        : meant is null ? new(
            "On a public L1 the rollup's address is needed, because a gateway could name a contract of its own.",
            $"Get the address from a source that you trust, and give it as {option}.")
        : new(
            $"The gateway runs the rollup {offered.Genesis.Rollup}, and not {meant}.",
            $"Name a gateway of that rollup, or correct {option}.");

    /// <summary>Asks all peers.</summary>
    /// <param name="peers">At least one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The rollup, or why there is none.</returns>
    public async Task<Adoption> AdoptAsync(IReadOnlyList<PeerClient> peers, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(peers);
        Adoption[] answers =
            await Task.WhenAll(peers.Select(peer => FetchAsync(peer, cancellationToken))).ConfigureAwait(false);
        (PeerUrl Url, RollupDeployment Deployment)[] offers =
        [
            .. from pair in peers.Zip(answers)
               where pair.Second is Adoption.Adopted
               select (pair.First.Url, ((Adoption.Adopted)pair.Second).Deployment),
        ];
        if (offers is not [var (url, deployment), ..])
        {
            Adoption.Refused[] refusals = [.. answers.Cast<Adoption.Refused>()];
            return refusals[0] with { What = string.Join(' ', refusals.Select(static refusal => refusal.What)) };
        }

        if (Array.Find(offers, offer => !IsSame(offer.Deployment, deployment)).Url is { } other)
        {
            return new Adoption.Refused(
                $"{url} and {other} describe different rollups.", "Name only peers of the rollup that you want.");
        }

        try
        {
            return await ConfirmAsync(deployment, $"{url}", cancellationToken).ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            return new Adoption.Refused(
                $"L1 does not answer: {failure.Message}", "Start the L1 node, or correct --l1.");
        }
    }

    /// <summary>Reads a rollup's files from L1 alone.</summary>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The rollup, or why there is none.</returns>
    public async Task<Adoption> AdoptFromL1Async(Address rollup, CancellationToken cancellationToken)
    {
        try
        {
            return await PublishedRollup.ReadAsync(l1, rollup, cancellationToken).ConfigureAwait(false) is { } found
                ? await ConfirmAsync(found, "its genesis file", cancellationToken).ConfigureAwait(false)
                : new Adoption.Refused(
                    $"L1 does not have the genesis file of the rollup {rollup}. The rollup began with older "
                        + "contracts, or its file is too long for a transaction.",
                    "Get genesis.json and rollup.json from the operator, or from a gateway's /peer/ routes.");
        }
        catch (IOException failure)
        {
            return new Adoption.Refused(failure.Message, "Check --l1 and --rollup.");
        }
    }

    private static bool IsSame(RollupDeployment one, RollupDeployment other) =>
        (one.L1ChainId, one.DeploymentBlock, one.DeploymentHash)
            == (other.L1ChainId, other.DeploymentBlock, other.DeploymentHash)
        && GenesisFile.Write(one.Genesis) == GenesisFile.Write(other.Genesis);

    private static async Task<Adoption> FetchAsync(PeerClient peer, CancellationToken cancellationToken)
    {
        string folder = Directory.CreateTempSubdirectory("preconf-peer-").FullName;
        try
        {
            foreach (string name in RollupDeployment.FileNames)
            {
                byte[] content = await peer.GetFileAsync(name, cancellationToken).ConfigureAwait(false);
                await File.WriteAllBytesAsync(Path.Combine(folder, name), content, cancellationToken)
                    .ConfigureAwait(false);
            }

            // Nothing confirms these two addresses, and a node would send its tips to them.
            return new Adoption.Adopted(
                RollupDeployment.Load(folder)! with { Owner = null, FeeRecipient = null, IsAdopted = true });
        }
        catch (StorageException)
        {
            // Its message would quote the peer's text.
            return new Adoption.Refused(
                $"The files of {peer.Url} describe no rollup that this release knows.",
                "Check the URL, and run the same release as the peer.");
        }
        catch (IOException failure)
        {
            return new Adoption.Refused(failure.Message, "Give the URL of a running gateway of the rollup.");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>A node that began at a later block would miss the first validators and committees.</summary>
    /// <param name="deployment">Names the block.</param>
    /// <param name="record">Has its number; null for an older rollup, which has only its events.</param>
    /// <param name="block">L1's block of that number; null if L1 has expired it.</param>
    /// <param name="token">Ends the wait.</param>
    private async Task<bool> IsCreationAsync(
        RollupDeployment deployment, GenesisRecord? record, L1Block? block, CancellationToken token)
    {
        if (record is not null || block is null)
        {
            return (record is null || record.CreatedIn == deployment.DeploymentBlock)
                && (block is null || block.Hash == deployment.DeploymentHash);
        }

        if (block.Hash != deployment.DeploymentHash
            || block.Timestamp > (ulong)deployment.Genesis.Timing.Genesis.ToUnixTimeSeconds())
        {
            return false;
        }

        // An L1 node may have expired these blocks, or limit the range.
        LogFilter before = new(
            deployment.Genesis.Rollup, block.Number - Math.Min(block.Number, DeploymentBlocks), block.Number);
        return await l1.GetLogsAsync(before, token).OrNullAsync().ConfigureAwait(false) is not { } logs
            || logs.All(log => log.BlockNumber >= block.Number);
    }

    /// <exception cref="IOException">L1 does not answer.</exception>
    private async Task<Adoption> ConfirmAsync(RollupDeployment deployment, string source, CancellationToken token)
    {
        Address rollup = deployment.Genesis.Rollup;
        ulong chainId = await l1.GetChainIdAsync(token).ConfigureAwait(false);
        DeployedRollup? read = null;
        try
        {
            read = await DeployedRollup.ReadAsync(l1, rollup, token).ConfigureAwait(false);
        }
        catch (L1Exception exception)
            when (chainId != deployment.L1ChainId || exception.Failure is L1Failure.WrongVersion)
        {
            if (chainId == deployment.L1ChainId && exception.Failure is L1Failure.WrongVersion(_, _, { } version))
            {
                return new Adoption.Refused(
                    Invariant($"The rollup {rollup} has contract version {version}, which this release does not know."),
                    "Run the same release as the rollup's operator.");
            }
        }

        string? mismatch = chainId != deployment.L1ChainId
                ? Invariant($"it is on chain {deployment.L1ChainId}, and L1 is chain {chainId}")
            : read is null
                ? $"{rollup} is no rollup contract that this release knows"
            : await FindOtherValueAsync(deployment, read, token).ConfigureAwait(false) is { } value
                ? $"the contract has another {value}"
            : read.GenesisRecord is null && deployment.Genesis.LongestRest is not null
                ? "it names a longest rest, which a rollup of that age cannot have"
            : null;
        return mismatch is null
            ? new Adoption.Adopted(deployment) { Caveat = read!.GenesisRecord is null ? Caveat : null }
            : new Adoption.Refused($"L1 does not confirm the rollup that {source} describes: {mismatch}.", OtherPeer);
    }

    /// <remarks>
    /// A peer takes an upgrade up only once it is settled, so its version and proof window can be behind L1's. The
    /// adopting node then takes it up by the same rule.
    /// </remarks>
    private async Task<string?> FindOtherValueAsync(
        RollupDeployment deployment, DeployedRollup deployed, CancellationToken token)
    {
        GenesisConfig genesis = deployment.Genesis;
        if (deployment.Contract.IsGoverned)
        {
            deployment = deployment with
            {
                Version = Math.Max(deployment.Version, deployed.Version),
                ProofWindow = Math.Max(deployment.ProofWindow, deployed.Clock.ProofWindow),
            };
        }

        // An L1 node may have expired the block of an old deployment.
        L1Block? first = await l1.GetBlockAsync(BlockTag.Of(deployment.DeploymentBlock), token).OrDefaultAsync()
            .ConfigureAwait(false);
        ulong head = (await l1.GetHeadAsync(token).ConfigureAwait(false)).Number;
        Address? portal =
            await WithdrawalGuide.FindPortalAsync(l1, genesis.Rollup, token).ConfigureAwait(false);
        RollupClock clock = new(
            (ulong)genesis.Timing.Genesis.ToUnixTimeSeconds(),
            (uint)genesis.Timing.Slot.TotalSeconds,
            (uint)genesis.Committee.SlotsPerEpoch,
            (uint)genesis.Timing.InclusionWindow,
            (uint)genesis.Committee.ValidatorSetLag,
            deployment.ProofWindow);
        return deployment.DeploymentBlock > head
                || !await IsCreationAsync(deployment, deployed.GenesisRecord, first, token).ConfigureAwait(false)
                ? "deployment block"
            : deployed.Version != deployment.Version ? "contract version"
            : portal != deployment.Portal ? "portal"
            : deployed.Clock != clock ? "timing"
            : GenesisWorld.RootOf(genesis) != deployment.GenesisStateRoot
                || (deployed.Contract.CommitsToGenesis
                    && PeerDescription.GenesisHashOf(deployment) != deployed.GenesisHash)
                ? "block 0"
            : await DiffersAsync(RollupAbi.CommitteeSize, (ulong)genesis.Committee.CommitteeSize).ConfigureAwait(false)
                ? "committee size"
            : !deployed.Contract.CommitsToGenesis ? null
            : await DiffersAsync(RollupAbi.MaxChunks, (ulong)genesis.Timing.MaxChunksPerSlot).ConfigureAwait(false)
                ? "number of chunks in a slot"
            : await DiffersAsync(RollupAbi.MaxBacklog, genesis.Backlog?.MaxSlots ?? 0)
                .ConfigureAwait(false) ? "backlog bound"
            : genesis.Backlog is { } backlog
                && await DiffersAsync(RollupAbi.ForcedAfter, backlog.ForcedAfter).ConfigureAwait(false)
                ? "deadline of forced inclusion"
            : deployed.GenesisRecord?.Contradicts(genesis) == true ? "genesis file"
            : null;

        async Task<bool> DiffersAsync(ContractView<ulong> view, ulong expected) =>
            await l1.ViewAsync(genesis.Rollup, view, token).ConfigureAwait(false) != expected;
    }
}
