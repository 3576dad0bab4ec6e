using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Transactions;
using Cloud.Legacy;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Tests.Support;

/// <summary>A rollup deployed on anvil with its validators registered, driven like a publisher drives it.</summary>
public sealed class TestRollup
{
    public const ulong L2ChainId = 4242;
    public const int Newest = (int)RollupCalls.Version;

    private static readonly byte[][] Provers = [Key("prover 0"), Key("prover 1"), Key("prover 2")];

    private readonly Dictionary<Address, byte[]> _keys = [];
    private readonly Dictionary<ulong, Committee> _committees = [];

    private TestRollup(Anvil anvil, RollupParameters parameters, Address rollup)
    {
        Anvil = anvil;
        Parameters = parameters;
        Address = rollup;
        Context = new SigningContext(L2ChainId, rollup);
        Domains = new SigningDomains(Context);
        Records.Add(CheckpointRecord.Genesis(parameters.GenesisHash));
    }

    public Anvil Anvil { get; }

    public RollupParameters Parameters { get; }

    public Address Address { get; }

    public SigningContext Context { get; }

    public SigningDomains Domains { get; }

    public byte[][] ProverKeys { get; } = [.. Provers];

    public List<byte[]> ValidatorKeys { get; } = [];

    /// <summary>The checkpoints posted, by number.</summary>
    public List<CheckpointRecord> Records { get; } = [];

    public CheckpointRecord Tip => Records[^1];

    public ulong TipNumber => (ulong)Records.Count - 1;

    /// <summary>Its parts; none before version 3.</summary>
    internal RollupContracts Contracts { get; private init; } = new(Anvil.ChainId);

    public int Version { get; private init; } = Newest;

    public IRollupContract Contract => ContractVersions.Of((ulong)Version);

    /// <summary>Whether calls go through a contract that takes them in a form of its own.</summary>
    public bool IsWrapped { get; set; }

    /// <summary>The parameters before a test's change.</summary>
    private RollupParameters Usual { get; init; } = null!;

    public static byte[] Key(string name) => Keccak256.Hash(System.Text.Encoding.UTF8.GetBytes(name)).ToArray();

    /// <summary>A rollup with a committee, before genesis. Earlier versions are the released contracts.</summary>
    /// <remarks>The tests of a class share it where they can: see <see cref="SharedRollups"/>.</remarks>
    public static Task<TestRollup> DeployAsync(
        Anvil anvil, uint committee = 4, uint validators = 0, Func<RollupParameters, RollupParameters>? change = null, int version = Newest,
        Func<RollupParameters, Address, Hash256>? genesisHash = null, Func<Address, Task<Address>>? treasury = null)
    {
        uint keys = validators == 0 ? committee : validators;
        return genesisHash is null && treasury is null ? anvil.Rollups.TakeAsync(Fits, Deploy) : Deploy();

        RollupParameters Change(RollupParameters usual) => change?.Invoke(usual) ?? usual;

        bool Fits(TestRollup other) => other.Version == version && other.ValidatorKeys.Count == keys
            && other.Parameters == Change(other.Usual with { CommitteeSize = committee });

        async Task<TestRollup> Deploy()
        {
            RollupParameters usual = await DeployVerifierAsync(anvil, version) with { CommitteeSize = committee };
            RollupParameters parameters = Change(usual);
            TestRollup rollup;
            if (version < 3)
            {
                L1Receipt receipt = await anvil.SendAsync(null, ReleasedContracts.CreationData(version, parameters));
                Assert.True(receipt.Succeeded);
                rollup = new(anvil, parameters, receipt.ContractAddress!.Value) { Version = version, Usual = usual };
            }
            else
            {
                // Block 0 names the rollup's address, which follows from the factory's.
                RollupContracts contracts = await DeployPartsAsync(
                    anvil, parameters, RollupPart.RollupFactory, new(Anvil.ChainId) { Version = (ulong)version });
                Hash256 block0 = genesisHash?.Invoke(parameters, contracts.Rollup) ?? parameters.GenesisHash;
                parameters = parameters with { GenesisHash = block0 };
                contracts = contracts with { Treasury = treasury is null ? default : await treasury(contracts.Rollup) };
                contracts = await DeployPartsAsync(anvil, parameters, RollupPart.Rollup, contracts);
                rollup = new(anvil, parameters, contracts.Rollup)
                {
                    Contracts = contracts,
                    Version = version,
                    Usual = usual,
                };
            }

            for (int i = 0; i < keys; i++)
            {
                await rollup.RegisterAsync(Key($"validator {i}"));
            }

            return rollup;
        }
    }

    /// <summary>Deploys the contracts of a rollup in their order, up to and including one.</summary>
    internal static async Task<RollupContracts> DeployPartsAsync(
        Anvil anvil, RollupParameters parameters, RollupPart last, RollupContracts? begun = null)
    {
        RollupContracts contracts = begun ?? new(Anvil.ChainId);
        foreach (RollupPart part in RollupContracts.Order.Skip(contracts.Addresses.Count).Where(part => part <= last))
        {
            (Address? to, Bytes data) = contracts.Creation(part, parameters);
            L1Receipt receipt = await anvil.SendAsync(to, data);
            Assert.True(receipt.Succeeded, $"{part} was not deployed");
            contracts = contracts.With(part, receipt);
        }

        return contracts;
    }

    /// <summary>Deploys, passes genesis and draws the first committees.</summary>
    public static async Task<TestRollup> StartAsync(
        Anvil anvil, uint committee = 4, uint validators = 0, Func<RollupParameters, RollupParameters>? change = null,
        int version = Newest)
    {
        TestRollup rollup = await DeployAsync(anvil, committee, validators, change, version);
        await rollup.GoToSlotAsync(0);
        await rollup.SetUpAsync();
        return rollup;
    }

    public async Task<L1Receipt> RegisterAsync(byte[] key, Address? withdrawer = null)
    {
        Address to = withdrawer ?? Anvil.Rich;
        Signature signature = Secp256k1.Sign(key, Keccak256.Hash(RollupDigests.Registration(L2ChainId, Address, to)));
        L1Receipt receipt = await SendAsync(RollupCalls.Register(to, CompactSignature.From(signature)), Parameters.Stake);
        AddValidator(key);
        return receipt;
    }

    /// <summary>Another handle of a rollup that has had only its registrations.</summary>
    internal TestRollup Copy()
    {
        TestRollup copy = new(Anvil, Parameters, Address) { Contracts = Contracts, Version = Version, Usual = Usual };
        ValidatorKeys.ForEach(copy.AddValidator);
        return copy;
    }

    public byte[] KeyOf(Address validator) => _keys[validator];

    public async Task GoToSlotAsync(ulong slot)
    {
        // L1's clock goes on by itself while a test runs, and may be further in the slot.
        ulong next = (await Anvil.HeadAsync()).Timestamp + 1;
        await Anvil.GoToAsync(Math.Max(next, Parameters.GenesisTime + (slot * Parameters.SlotDuration) + 10));
    }

    public async Task<L1Receipt> SetUpAsync()
    {
        L1Receipt receipt = await SendAsync(RollupAbi.SetUpEpoch);
        foreach (RollupEvent.CommitteeDrawn drawn in receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.CommitteeDrawn>())
        {
            _committees[drawn.Epoch] = Assert.IsType<CommitteeResult.Formed>(Committee.Of(drawn.Epoch, drawn.Members, drawn.Seed)).Committee;
        }

        return receipt;
    }

    /// <summary>Takes the committees that a watcher has seen being drawn.</summary>
    public void Learn(Cloud.Settlement.Watching.RollupState state)
    {
        foreach ((ulong epoch, Committee committee) in state.Committees)
        {
            _committees[epoch] = committee;
        }
    }

    /// <summary>Goes to a slot and draws the committee that is due.</summary>
    public async Task<L1Receipt> SetUpAtAsync(ulong slot)
    {
        await GoToSlotAsync(slot);
        return await SetUpAsync();
    }

    public Committee CommitteeOf(ulong slot) => _committees[slot / Parameters.EpochSlots];

    public async Task<L1Receipt> SendAsync(Bytes data, UInt256 value = default, BlobSidecar? sidecar = null, byte[]? key = null)
    {
        (Address to, Bytes input) = IsWrapped ? await Wrapper.WrapAsync(Anvil, Address, data) : (Address, data);
        L1Receipt receipt = await Anvil.SendAsync(key ?? Anvil.RichKey, to, input, value, sidecar);
        if (!receipt.Succeeded)
        {
            CallOutcome why = await Anvil.Client.CallAsync(CallOf(data, value, sidecar, key), BlockTag.Latest, TestContext.Current.CancellationToken);
            Assert.Fail($"reverted: {(why is CallOutcome.Reverted reverted ? ContractArtifact.Rollup.Explain(reverted.Data)?.ToString() ?? reverted.Message : "not in a call")}");
        }

        return receipt;
    }

    public Task<ContractError> RevertAsync(Bytes data, UInt256 value = default, BlobSidecar? sidecar = null, byte[]? key = null) =>
        Anvil.RevertAsync(CallOf(data, value, sidecar, key));

    public async Task<RollupTips> TipsAsync() => RollupTips.Read(await QueryAsync("tips"))!;

    public Task<Bytes> QueryAsync(string function, ulong? argument =
        null) => Anvil.CallAsync(new L1Call(Address, ByName.Rollup(function, argument)));

    public async Task<UInt256> NumberAsync(string function, ulong? argument = null) => UInt256.FromBigEndian((await QueryAsync(function, argument)).Span);

    /// <summary>A header for a slot on top of the tip.</summary>
    public CheckpointHeader Header(ulong slot, Hash256? parent = null, Hash256 inHash = default, byte salt = 0, uint chunks = 6) => new(
        slot,
        parent ?? Tip.PayloadHash,
        1_000_000 + TipNumber,
        chunks,
        Keccak256.Hash([salt, 1]),
        Keccak256.Hash([salt, 2]),
        Keccak256.Hash([salt, 3]),
        inHash,
        Keccak256.Hash([salt, 4]),
        Parameters.GenesisTime + (slot * Parameters.SlotDuration),
        Anvil.Rich,
        30_000_000);

    /// <summary>The committee's attestations of a header, the first members that make a quorum.</summary>
    public BlobAttestations Attest(CheckpointHeader header, int? signers = null) =>
        Attest(header.Slot, header.Hash, signers);

    /// <summary>The same for a header as a prefix of its slot.</summary>
    public BlobAttestations AttestPrefix(CheckpointHeader header) =>
        Attest(header.Slot, header.Hash, kind: PrefixKinds.EndingWith(header.Chunks - 1));

    public BlobAttestations Attest(
        ulong slot, Hash256 payloadHash, int? signers = null, AttestationKind kind = AttestationKind.Executed)
    {
        Committee committee = CommitteeOf(slot);
        Hash256 digest = Domains.Digest(new Statement(Duty.CheckpointAttestation(slot, kind), payloadHash));
        int count = signers ?? committee.Quorum;
        return new BlobAttestations(
            kind,
            (UInt128.One << count) - 1,
            [.. committee.Members.Take(count).Select(member => CompactSignature.From(Secp256k1.Sign(KeyOf(member), digest)))]);
    }

    public Bytes ProposeData(
        CheckpointHeader header, BlobSidecar sidecar, ulong deposits = 0, byte[]? proposerKey = null, CheckpointRecord? parent = null, byte[]? proof = null)
    {
        Hash256 blobs = CheckpointRecord.HashOfBlobs(sidecar.VersionedHashes.AsSpan());
        byte[] key = proposerKey ?? KeyOf(CommitteeOf(header.Slot).ProposerAt(header.Slot));
        Signature signature = Secp256k1.Sign(key, Keccak256.Hash(RollupDigests.Publication(L2ChainId, Address, header.Slot, header.Hash, blobs)));
        byte[] path = proof ?? new CommitteeTree(CommitteeOf(header.Slot)).ProposerProof(header.Slot);
        return RollupCalls.Propose((parent ?? Tip).BlobsHash, CompactSignature.From(signature), header.Encode(), deposits, path);
    }

    /// <summary>The committee's lock of a header, by the first members that make a quorum, or so many.</summary>
    /// <remarks>On version 3 it names blobs, by default <see cref="Sidecars.One"/>.</remarks>
    public LockCertificate Lock(CheckpointHeader header, int? votes = null, BlobSidecar? blobs = null)
    {
        Committee committee = CommitteeOf(header.Slot);
        Statement vote = new(Duty.CheckpointAttestation(header.Slot, AttestationKind.Locked), header.Hash);
        LockCertificate locked = new(Context, header, Signed(Domains.Digest(vote)));
        if (Version < 3)
        {
            return locked;
        }

        LockedBlobs named = new((blobs ?? Sidecars.One).VersionedHashes);
        SignerSet signers = Signed(named.MessageOf(Context, header.Slot, header.Hash).Digest);
        return locked with { Data = new DataCertificate(named, signers) };

        SignerSet Signed(Hash256 digest) => SignerSet.Of([.. committee.Members.Take(votes ?? committee.Quorum)
            .Select((member, place) => KeyValuePair.Create(place, Secp256k1.Sign(KeyOf(member), digest)))]);
    }

    /// <summary>The calldata that posts a checkpoint with its lock, or without one, in blobs that a key has signed.</summary>
    public Bytes ProposeWith(
        CheckpointHeader header, IReadOnlyList<Hash256> blobs, byte[] key, CheckpointLock? locked = null, IReadOnlyList<IReadOnlyList<Hash256>>? parts = null, CheckpointRecord? parent = null)
    {
        Hash256 blobsHash = CheckpointRecord.HashOfBlobs([.. blobs]);
        Signature signature = Secp256k1.Sign(key, Keccak256.Hash(RollupDigests.Publication(L2ChainId, Address, header.Slot, header.Hash, blobsHash)));
        return RollupCalls.ProposeWith(
            (parent ?? Tip).BlobsHash, CompactSignature.From(signature), header.Encode(), 0, new CommitteeTree(CommitteeOf(header.Slot)).ProposerProof(header.Slot), parts ?? [], locked);
    }

    /// <summary>Posts a checkpoint and remembers it.</summary>
    public async Task<L1Receipt> ProposeAsync(CheckpointHeader header, BlobSidecar sidecar, ulong deposits = 0)
    {
        L1Receipt receipt = await SendAsync(ProposeData(header, sidecar, deposits), sidecar: sidecar);
        Remember(header, sidecar, deposits);
        return receipt;
    }

    /// <summary>The calldata of a batch, signed by the first members that make a quorum, or so many.</summary>
    public Bytes ProposeBatch(LockedBatch batch, int? votes = null, LockedBatch? signed = null)
    {
        Committee committee = CommitteeOf(batch.Last.Header.Slot);
        Hash256 digest = (signed ?? batch).MessageOf(Context).Digest;
        int count = votes ?? committee.Quorum;
        BlobAttestations signatures = new(
            AttestationKind.Locked,
            (UInt128.One << count) - 1,
            [.. committee.Members.Take(count).Select(one => CompactSignature.From(Secp256k1.Sign(KeyOf(one), digest)))]);
        return BatchCalls.ProposeBatch(Tip.BlobsHash, batch, new CheckpointLock(committee, signatures));
    }

    /// <summary>Posts a batch and remembers its checkpoints.</summary>
    public async Task<L1Receipt> ProposeBatchAsync(LockedBatch batch, BlobSidecar sidecar)
    {
        L1Receipt receipt = await SendAsync(ProposeBatch(batch), sidecar: sidecar);
        foreach ((CheckpointHeader header, ulong deposits) in batch.Checkpoints)
        {
            Hash256 blobs = header == batch.Last.Header ? batch.Blobs.Hash : CheckpointRecord.MarkOf(batch.Blobs.Hash);
            Records.Add(new CheckpointRecord(header.Hash, blobs, header.Slot, deposits));
        }

        return receipt;
    }

    /// <summary>Revokes the proofs above a checkpoint, and goes to the next slot, which it returns.</summary>
    public async Task<ulong> RevokeAsync(ulong kept)
    {
        Records.RemoveRange((int)kept + 1, (int)(TipNumber - kept));
        await SendAsync(RollupAbi.RevokeProofs(Tip.ToAbi()));
        ulong slot = (await NumberAsync("currentSlot")).U0 + 1;
        await SetUpAtAsync(slot);
        return slot;
    }

    public void Remember(CheckpointHeader header, BlobSidecar sidecar, ulong deposits = 0) =>
        Records.Add(new CheckpointRecord(header.Hash, CheckpointRecord.HashOfBlobs(sidecar.VersionedHashes.AsSpan()), header.Slot, deposits));

    /// <summary>Goes to a slot and posts a plain checkpoint in it.</summary>
    public async Task<L1Receipt> ProposeInAsync(ulong slot, BlobSidecar? sidecar = null)
    {
        await GoToSlotAsync(slot);
        return await ProposeAsync(Header(slot), sidecar ?? Sidecars.One);
    }

    /// <summary>An accusation of a checkpoint that was posted: of what is wrong with it, or of the given fault.</summary>
    public Accusation Accuse(ulong number, BlobSidecar sidecar, AttestationFault? fault = null)
    {
        CheckpointRecord record = Records[(int)number];
        Committee committee = CommitteeOf(record.Slot);
        ReadOnlySpan<byte> blob = sidecar.Blobs[0].Span;
        fault ??= AttestationCheck.Find(Domains, committee, record, blob) ?? throw new InvalidOperationException("The attestations are good.");
        return AttestationCheck.Accuse(fault, number, record, Records[(int)number - 1], sidecar.VersionedHashes, committee, blob);
    }

    public async Task<byte[]> ProofAsync(ulong to, int signers = 2, int first = 0, Address? verifier = null)
    {
        Hash256 statement = new((await QueryAsync("proofStatement", to)).Span);
        Hash256 digest = Keccak256.Hash(
            RollupDigests.EpochProof(Anvil.ChainId, verifier ?? Parameters.Verifier, statement));
        byte[] proof = new byte[32 + (64 * signers)];
        for (int i = 0; i < signers; i++)
        {
            proof[31] |= (byte)(1 << (first + i));
            CompactSignature.From(Secp256k1.Sign(ProverKeys[first + i], digest)).CopyTo(proof.AsSpan(32 + (64 * i)));
        }

        return proof;
    }

    /// <summary>The calldata of a proof for this rollup's version, with a quorum's attestations or so many.</summary>
    public Bytes SubmitProof(ulong to, CheckpointRecord last, CheckpointRecord? next, byte[] proof, int? signers = null) =>
        Version < 3
            ? Version2.SubmitProof(to, last, next, proof)
            : RollupCalls.SubmitProof(
                to, last, next, proof, CommitteeOf(last.Slot), Attest(last.Slot, last.PayloadHash, signers));

    /// <summary>Deploys a verifier for two of three provers, and returns the usual parameters with it.</summary>
    private static async Task<RollupParameters> DeployVerifierAsync(Anvil anvil, int version)
    {
        AbiTuple addresses = new();
        foreach (byte[] prover in Provers)
        {
            addresses.Add(Anvil.AddressOf(prover));
        }

        byte[] arguments = new AbiTuple().AddArray(addresses).Add((UInt256)2).Add(0UL).Add(0UL).Encode();
        Bytes code = ContractVersions.Of((ulong)version).Artifact("AttestedVerifier").CreationCode;
        L1Receipt verifier = await anvil.SendAsync(null, (byte[])[.. code.Span, .. arguments]);
        const uint Slot = 1000;
        const uint Epoch = 4;
        return new()
        {
            ChainId = L2ChainId,
            GenesisTime = (await anvil.HeadAsync()).Timestamp + 100_000,
            SlotDuration = Slot,
            EpochSlots = Epoch,
            RingSize = 16,
            ExitDelay = RollupParameters.MinExitDelay(Slot, Epoch, 2, 1),
            Verifier = verifier.ContractAddress!.Value,
            Registrar = Anvil.Rich,
            Owner = Anvil.Rich,
            ChallengePeriod = 0,
        };
    }

    private void AddValidator(byte[] key)
    {
        _keys[Anvil.AddressOf(key)] = key;
        ValidatorKeys.Add(key);
    }

    private L1Call CallOf(Bytes data, UInt256 value, BlobSidecar? sidecar, byte[]? key) =>
        new(Address, data, Anvil.AddressOf(key ?? Anvil.RichKey), value, sidecar?.VersionedHashes ?? []);
}
