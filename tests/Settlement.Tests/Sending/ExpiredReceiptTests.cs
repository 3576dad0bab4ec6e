using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Sending;

/// <summary>A publisher stops before its last transaction is final, and L1 expires that block meanwhile.</summary>
public sealed class ExpiredReceiptTests
{
    [Fact]
    public async Task A_receipt_that_L1_has_expired_does_not_block_its_key()
    {
        IL1Signer key = TestKeys.Signer("expired receipt");
        LaneAttempt attempt = new(new FeeBid(1UL, 2UL, 1UL), IsCancel: false, 9) { Hash = Keccak256.Hash([1]) };
        PublicationJob job = new(Keccak256.Hash([2]), 1, 100, 200_000, 1);
        MemoryLaneOwner owner = new(new LaneState(
            key.Address, [new LaneItem(0, job, [attempt], new Inclusion(10, Keccak256.Hash([3]), Succeeded: true))]));
        TransactionManager manager = new(new L1Client(new Expired()), key, Anvil.ChainId);
        PublishingPolicy policy = new();

        foreach (ulong height in (ulong[])[10_000, 10_000 + policy.LostBlocks])
        {
            L1Block head = new(height, default, default, height * 12, 1UL, 30_000_000, 0, 0);
            LaneView view = new(head, height - 64, 1, UInt256.One, default, [], [], []);
            Assert.Null((await manager.StepAsync(owner, view, policy, TestContext.Current.CancellationToken)).Failure);
        }

        Assert.Empty(owner.LaneOf(key.Address).Items);
    }

    private sealed class Expired : IJsonRpc
    {
        public string Endpoint => "expired";

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            Task.FromException<JsonElement>(new L1Exception(
                new L1Failure.Refused(Endpoint, method, L1Failure.Refused.PrunedHistory, "pruned history", default)));
    }
}
