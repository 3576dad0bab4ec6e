using System.Net;
using System.Text;
using System.Text.Json;
using Cloud.Gateway.Status;
using Cloud.Gateway.Webhooks;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Protocol.Voting;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Tenants;
using static Cloud.Gateway.Tests.Status.EventStreamTests;

namespace Cloud.Gateway.Tests.Status;

public sealed class CommittedStatusTests
{
    private static readonly ReplicaOptions PostsLate =
        new() { Chain = new ChainOptions { Late = new LateInclusion(32, 2) } };

    private readonly SchemaCheck _schemas = new();

    [Fact]
    public async Task Commits_and_not_votes_give_a_chunk_the_field_the_tip_and_the_tag_and_leave_its_status()
    {
        await using StatusChain chain = await StatusChain.StartAsync(options: PostsLate);
        Hash256 hash = await SealAsync(chain, 0);
        await chain.CertifyAsync();
        Proposal proposal = ProposalOf(chain, default);
        await AgreeAsync(chain, proposal, isCommit: false);
        Assert.False((await chain.GetAsync($"/api/v1/transactions/{hash}")).TryGetProperty("committed", out _));
        await chain.GetAsync(ProofPath(hash), HttpStatusCode.NotFound);

        await SealAsync(chain, 1);
        await AgreeAsync(chain, proposal);
        JsonElement transaction = await chain.GetAsync($"/api/v1/transactions/{hash}");
        JsonElement chunk = await chain.GetAsync("/api/v1/blocks/committed");
        JsonElement tips = await chain.GetAsync("/api/v1/tips");
        _schemas.Matches("Transaction", transaction);
        _schemas.Matches("ChunkDetail", chunk);
        _schemas.Matches("Tips", tips);
        Assert.Equal(["attested", "attested"], [Text(transaction, "state"), Text(chunk, "state")]);
        Assert.Equal(StatusJson.Format(chain.Time.GetUtcNow()), Text(transaction, "committed", "at"));
        Assert.Equal(Text(transaction, "committed", "at"), Text(chunk, "committed", "at"));
        Assert.Equal(ProofPath(hash), Text(transaction, "committed", "proof", "href"));
        Assert.Equal(["1", "0"], [Text(tips, "committed", "number"), Text(tips, "locked", "number")]);
        Assert.False((await chain.GetAsync("/api/v1/blocks/2")).TryGetProperty("committed", out _));

        Assert.Equal("0x1", Text(await chain.ResultAsync("eth_getBlockByNumber", "committed", false), "number"));
        Assert.Equal("0x1", Text(await chain.ResultAsync("eth_getTransactionCount", $"{chain.User(0)}", "committed")));
        await chain.ResultAsync("eth_getLogs", new { fromBlock = "safe", toBlock = "committed" });

        // Released verifiers reject a rung that they do not know.
        JsonElement strongest = await chain.GetAsync($"/api/v1/transactions/{hash}/proof");
        Assert.DoesNotContain("committed", strongest.GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_later_commit_proves_the_chunks_below_it_also_after_a_restart()
    {
        await using StatusChain chain = await StatusChain.StartAsync(options: PostsLate);
        Hash256 first = await SealAsync(chain, 0);
        Proposal below = ProposalOf(chain, default);
        while (chain.Slot == below.View.Slot)
        {
            below = ProposalOf(chain, default);
            await chain.SealAsync();
        }

        await AgreeAsync(chain, below, isCommit: false);
        Hash256 second = await SealAsync(chain, 1);
        await AgreeAsync(chain, ProposalOf(chain, below.Head));
        string at = Text(await chain.GetAsync($"/api/v1/transactions/{first}"), "committed", "at");
        chain.Manual!.Advance(TimeSpan.FromSeconds(1));
        await chain.RestartAsync();

        Assert.Equal(at, Text(await chain.GetAsync($"/api/v1/transactions/{first}"), "committed", "at"));
        Assert.Equal($"{chain.Node.View.Latest.Hash}", Text(await chain.GetAsync("/api/v1/tips"), "committed", "hash"));
        Assert.Equal(2, (await ProveAsync(chain, first)).Headers.Length);
        Assert.Single((await ProveAsync(chain, second)).Headers);
    }

    [Fact]
    public async Task An_adopted_chunk_is_proven_although_this_node_has_it_with_another_flag()
    {
        await using StatusChain chain = await StatusChain.StartAsync(options: PostsLate);
        Hash256 hash = await SealAsync(chain, 0);
        ChunkHeader resealed = chain.Node.View.Latest.Proposal!.Header.WithLast(true);
        CheckpointHeader adopted = CheckpointAssembly.HeaderOf(
            chain.Node.Timetable.Consensus, default, [new(resealed, chain.Node.View.Latest.Hash)], default);
        await AgreeAsync(chain, Proposal.Of(new ViewId(chain.Slot + 1, 0), null, [adopted], isLast: true));
        Assert.Equal(resealed.Hash, (await ProveAsync(chain, hash)).Chunk.Chunk.Header.Hash);

        // The chunk that the proposer signed is not the one in the lock, so it would make a false proof.
        Statement vote = new(Duty.CheckpointAttestation(adopted.Slot, AttestationKind.Locked), adopted.Hash);
        SignerSet votes = SignerSet.Of([KeyValuePair.Create(0, chain.Sign(vote))]);
        await chain.Node.LockArrivedAsync(new LockCertificate(chain.Genesis.Context, adopted, votes));
        await chain.GetAsync($"/api/v1/transactions/{hash}/proof?rung=locked", HttpStatusCode.NotFound);
        await chain.LandAsync(adopted);
        JsonElement landed = await chain.GetAsync($"/api/v1/transactions/{hash}/proof?rung=checkpointed");
        TransactionProof proof = Assert.IsType<ProofReading.Ok>(
            TransactionProofJson.Read(Encoding.UTF8.GetBytes(landed.GetRawText()))).Proof;
        Assert.NotNull(Assert.IsType<ProofRung.Checkpointed>(Assert.Single(proof.Rungs)).UnsignedChunk);
        Assert.True(new ProofVerifier().Verify(proof).IsSound);
    }

    [Fact]
    public async Task A_lost_commit_is_reported_as_a_lost_attested_to_all_and_as_a_commit_to_those_who_name_it()
    {
        await using StatusChain chain = await StatusChain.StartAsync(options: PostsLate);
        await using EventReader named = await EventReader.OpenAsync(chain, "?types=commit");
        await using EventReader released = await EventReader.OpenAsync(chain, "");
        Hash256 hash = await SealAsync(chain, 0);
        await AgreeAsync(chain, ProposalOf(chain, default));
        Assert.Equal("proposed", Text(await chain.GetAsync($"/api/v1/transactions/{hash}"), "state"));

        // A restart of the chain on genesis.
        await AgreeAsync(chain, Proposal.Empty(new ViewId(chain.Slot + 1, 0), null, default));
        JsonElement transaction = await chain.GetAsync($"/api/v1/transactions/{hash}");
        Assert.False(transaction.TryGetProperty("committed", out _));
        Assert.Equal("attested", Text(transaction.GetProperty("broken")[0], "lost"));
        Assert.Equal("0", Text(await chain.GetAsync("/api/v1/tips"), "committed", "number"));
        await chain.GetAsync(ProofPath(hash), HttpStatusCode.NotFound);

        List<string> moves = [];
        while (moves.Count < 2)
        {
            if (await named.NextAsync() is (_, "commit", var moved))
            {
                _schemas.Matches("CommitEvent", moved);
                moves.Add($"{Text(moved, "from", "number")} to {Text(moved, "to", "number")}");
            }
        }

        Assert.Equal(["0 to 1", "1 to 0"], moves);
        for (string name = ""; name != "broken"; name = (await released.NextAsync()).Name)
        {
            Assert.NotEqual("commit", name);
        }
    }

    [Fact]
    public async Task A_chunk_that_reaches_L1_first_is_committed_without_a_proof_of_that()
    {
        await using StatusChain chain = await StatusChain.StartAsync(options: PostsLate);
        Hash256 hash = await SealAsync(chain, 0);
        await chain.LandAsync(ProposalOf(chain, default).Checkpoints[0]);
        JsonElement transaction = await chain.GetAsync($"/api/v1/transactions/{hash}");
        Assert.False(transaction.GetProperty("committed").TryGetProperty("proof", out _));
        await chain.GetAsync(ProofPath(hash), HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Contract_version_1_shows_no_commits()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        Hash256 hash = await SealAsync(chain, 0);
        await AgreeAsync(chain, ProposalOf(chain, default));
        foreach (string path in (string[])[$"transactions/{hash}", "blocks/1", "tips"])
        {
            Assert.False((await chain.GetAsync($"/api/v1/{path}")).TryGetProperty("committed", out _));
        }

        await chain.GetAsync(ProofPath(hash), HttpStatusCode.NotFound);
        await chain.GetAsync("/api/v1/blocks/committed", HttpStatusCode.BadRequest);
        JsonElement block = await chain.ResultAsync("eth_getBlockByNumber", "committed", false);
        Assert.Equal(JsonValueKind.Null, block.ValueKind);
        await chain.ErrorAsync("eth_getBalance", $"{chain.User(0)}", "committed");
        await chain.ErrorAsync("eth_getLogs", new { toBlock = "committed" });
    }

    [Fact]
    public void A_webhook_gets_commits_only_if_it_names_them()
    {
        StoredWebhook hook = new("hook", "", "", [], null, default);
        Assert.False(WebhookRules.Wants(hook, EventNames.Commit));
        Assert.True(WebhookRules.Wants(hook with { Types = [EventNames.Commit] }, EventNames.Commit));
    }

    private static string ProofPath(Hash256 hash) => $"/api/v1/transactions/{hash}/proof?rung=committed";

    private static string Text(JsonElement root, params string[] path) =>
        path.Aggregate(root, static (parent, name) => parent.GetProperty(name)).ToString();

    private static async Task<Hash256> SealAsync(StatusChain chain, ulong nonce)
    {
        Hash256 hash = await chain.SendAsync(chain.Transfer(0, nonce));
        await chain.ShowAsync(hash);
        await chain.SealAsync();
        return hash;
    }

    /// <summary>The proposal of the newest chunk.</summary>
    private static Proposal ProposalOf(StatusChain chain, Hash256 parent)
    {
        CheckpointHeader header = chain.HeaderOn(parent);
        bool isLast = chain.Node.View.Latest.Proposal!.Header.IsLast;
        return Proposal.Of(new ViewId(header.Slot, header.Chunks - 1), null, [header], isLast);
    }

    private static async Task AgreeAsync(StatusChain chain, Proposal proposal, bool isCommit = true)
    {
        Statement ballot =
            proposal.StatementOf(isCommit ? AttestationKind.Commit : AttestationKind.Vote, chain.Validator);
        SignerSet signers = SignerSet.Of([KeyValuePair.Create(0, chain.Sign(ballot))]);
        Assert.IsType<ChainOutcome.Accepted>(
            await ((IVotingReplica)chain.Node).AgreedAsync(new(chain.Genesis.Context, isCommit, proposal, signers)));
    }

    private async Task<ProofRung.Committed> ProveAsync(StatusChain chain, Hash256 hash)
    {
        JsonElement document = await chain.GetAsync(ProofPath(hash));
        _schemas.Matches("ProofDocument", document);
        TransactionProof proof = Assert.IsType<ProofReading.Ok>(
            TransactionProofJson.Read(Encoding.UTF8.GetBytes(document.GetRawText()))).Proof;
        ProofVerdict verdict = new ProofVerifier(new() { CommitteeCommitment = chain.Committee.Commitment() })
            .Verify(proof);
        Assert.True(verdict is { Proven: "committed", Succeeded: true }, verdict.Rungs[0].Detail);
        return Assert.IsType<ProofRung.Committed>(Assert.Single(proof.Rungs));
    }
}
