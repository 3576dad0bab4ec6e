using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Status;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Status;

public sealed class LockedStatusTests
{
    [Fact]
    public async Task The_tag_locked_names_the_newest_locked_block_wherever_tags_are_taken()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        Hash256 hash = await LockAsync(chain);
        await chain.SendAsync(chain.Transfer(0, 1));
        await chain.SealAsync();

        JsonElement block = await chain.ResultAsync("eth_getBlockByNumber", "locked", false);
        Assert.Equal(hash.ToString(), block.GetProperty("transactions")[0].GetString());
        foreach ((string tag, string nonce) in new[] { ("safe", "0x0"), ("locked", "0x1"), ("latest", "0x2") })
        {
            JsonElement count = await chain.ResultAsync("eth_getTransactionCount", chain.User(0).ToString(), tag);
            Assert.Equal(nonce, count.GetString());
        }

        JsonElement logs = await chain.ResultAsync("eth_getLogs", new { fromBlock = "safe", toBlock = "locked" });
        Assert.Equal(JsonValueKind.Array, logs.ValueKind);
        JsonElement filter = await chain.ResultAsync("eth_newFilter", new { fromBlock = "locked" });
        Assert.Equal(JsonValueKind.String, filter.ValueKind);
        JsonElement chunk = await chain.GetAsync("/api/v1/blocks/locked");
        Assert.Equal(hash.ToString(), chunk.GetProperty("transactionHashes")[0].GetString());
        JsonElement slot = await chain.GetAsync($"/api/v1/slots/{chunk.GetProperty("slot")}");
        Assert.True(slot.GetProperty("checkpoint").GetProperty("isLocked").GetBoolean());
    }

    [Fact]
    public async Task A_chunk_lists_each_signature_that_can_be_evidence()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        await LockAsync(chain);
        ChunkProposal chunk = chain.Node.View.Latest.Proposal!;
        JsonElement answer = await chain.GetUntilAsync(
            $"/api/v1/slots/{chunk.Header.Slot}/chunks/0/signatures",
            static shown => shown.GetRawText().Contains("checkpoint-attestation", StringComparison.Ordinal));
        ILookup<string, JsonElement> items =
            answer.GetProperty("items").EnumerateArray().ToLookup(item => item.GetProperty("message").GetString()!);
        Assert.Equal(
            ["flashblock", "chunk-proposal", "chunk-attestation", "checkpoint-attestation"],
            items.Select(group => group.Key));
        foreach (JsonElement item in items["flashblock"])
        {
            Duty duty = Duty.Flashblock(chunk.Header.Slot, 0, item.GetProperty("flashblock").GetUInt32());
            Statement signed = new(duty, Hash256.Parse(item.GetProperty("payloadHash").GetString()!));
            Assert.Equal(Hex.Encode(chain.Sign(signed).ToArray()), item.GetProperty("signatures")[0].GetString());
        }
    }

    [Fact]
    public async Task A_member_shows_how_long_after_the_seal_its_attestation_came()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        await LockAsync(chain);
        ulong slot = chain.Node.View.Latest.Slot!.Value;
        JsonElement chunk = await chain.GetAsync($"/api/v1/slots/{slot}/chunks/0");
        DateTimeOffset at = chunk.GetProperty("sealedAt").GetDateTimeOffset().AddMilliseconds(75);
        ImmutableArray<MemberAttendance> members = [new(chain.Validator, Attendance.Sent, at)];
        chain.Services.GetRequiredService<StatusBook>().Note([new SlotAttendance(slot, members)]);
        JsonElement member = (await chain.GetAsync("/api/v1/committee")).GetProperty("members")[0];
        Assert.InRange(member.GetProperty("medianAfterSealMs").GetDouble(), 74, 75);
    }

    [Fact]
    public async Task A_locked_checkpoint_expires_with_its_proof_window()
    {
        await using StatusChain chain =
            await StatusChain.StartAsync(options: new() { Chain = new() { Late = new(32, 2) } });
        await LockAsync(chain);

        JsonElement slot = await chain.GetAsync($"/api/v1/slots/{chain.Node.View.Latest.Slot}");

        ulong epoch = slot.GetProperty("slot").GetUInt64() / 32;
        Assert.Equal(
            chain.Node.Timetable.Consensus.SlotStart((epoch + 3) * 32),
            slot.GetProperty("checkpointDetail").GetProperty("expires").GetDateTimeOffset());
    }

    [Fact]
    public async Task A_checkpoint_that_has_waited_for_its_batch_emits_each_later_state()
    {
        await using StatusChain chain =
            await StatusChain.StartAsync(options: new() { Chain = new() { Late = new(32, 2) } });
        StatusBook book = chain.Services.GetRequiredService<StatusBook>();
        await LockAsync(chain);
        for (int slots = 0; slots < 40; slots++)
        {
            chain.Manual!.Advance(chain.Genesis.Timing.Slot);
            book.Tick();
        }

        await using EventStreamTests.EventReader reader =
            await EventStreamTests.EventReader.OpenAsync(chain, "?types=checkpoint");
        await chain.LandAsync(chain.Node.View.Locks[0].Checkpoint);
        Assert.Equal("mined", await StateAfterAsync("proposed"));
        for (int depth = 1; depth < 12; depth++)
        {
            await chain.L1BlockAsync();
        }

        book.Tick();
        await chain.FinalizeAsync();
        Assert.Equal("landed", await StateAfterAsync("mined"));

        async Task<string?> StateAfterAsync(string last) =>
            await reader.NextAsync() is (_, "checkpoint", var data) && !data.GetProperty("state").ValueEquals(last)
                ? data.GetProperty("state").GetString()
                : await StateAfterAsync(last);
    }

    [Fact]
    public async Task The_overview_has_the_newest_checkpoint_on_L1_however_many_are_above_it()
    {
        await using StatusChain chain =
            await StatusChain.StartAsync(options: new() { Chain = new() { Late = new(32, 2), BacklogSlots = 50 } });
        await LockAsync(chain);
        CheckpointHeader landed = chain.HeaderOn(default);
        await chain.LandAsync(landed);
        for (ulong nonce = 1; nonce <= 33; nonce++)
        {
            chain.Manual!.Advance(chain.Node.Timetable.Consensus.FrameEnd(chain.Slot) - chain.Time.GetUtcNow());
            await LockAsync(chain, nonce);
        }

        JsonElement overview = await chain.GetUntilAsync(
            "/api/v1/overview",
            found => found.GetProperty("checkpoints")[0].GetProperty("slot").GetUInt64() == chain.Slot);
        Assert.Equal($"{landed.Hash}", overview.GetProperty("checkpoints")[31].GetProperty("hash").GetString());
    }

    private static async Task<Hash256> LockAsync(StatusChain chain, ulong nonce = 0)
    {
        Hash256 hash = await chain.SendAsync(chain.Transfer(0, nonce));
        await chain.ShowAsync(hash);
        await chain.SealAsync();
        await chain.CertifyAsync();
        CheckpointHeader header = await chain.ProposeCheckpointAsync();
        Statement vote = new(Duty.CheckpointAttestation(header.Slot, AttestationKind.Locked), header.Hash);
        SignerSet votes = SignerSet.Of([KeyValuePair.Create(0, chain.Sign(vote))]);
        await chain.Node.LockArrivedAsync(new LockCertificate(chain.Genesis.Context, header, votes));
        await chain.GetUntilAsync(
            $"/api/v1/transactions/{hash}", static shown => shown.GetProperty("state").GetString() == "locked");
        return hash;
    }
}
