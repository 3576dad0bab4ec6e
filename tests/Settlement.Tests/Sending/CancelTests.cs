using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Sending;

/// <summary>A publication of three blobs whose slot is over.</summary>
public sealed class CancelTests
{
    private static readonly IL1Signer Key = TestKeys.Signer("cancel");
    private static readonly PublicationJob Job = new(Keccak256.Hash([2]), 1, Deadline: 100, 200_000, Blobs: 3);
    private static readonly FeeBid Bid = new(1_000_000UL, 2_000_000UL, 1_000_000_000UL);

    private readonly Pool _pool = new();

    [Fact]
    public async Task Its_cancel_has_as_many_blobs_because_Nethermind_takes_no_replacement_with_fewer()
    {
        await StepAsync(new LaneAttempt(Bid, IsCancel: false, 9, Keccak256.Hash([1]), SentAt: 9));
        Assert.Equal(3, Assert.Single(_pool.Sent).Length / BlobSidecar.BlobLength);
    }

    [Fact]
    public async Task A_stored_cancel_that_was_signed_with_one_blob_is_sent_as_it_was_signed()
    {
        L1Transaction old = new()
        {
            ChainId = Anvil.ChainId,
            Nonce = 0,
            MaxPriorityFeePerGas = Bid.Tip,
            MaxFeePerGas = Bid.FeeCap,
            MaxFeePerBlobGas = Bid.BlobFeeCap,
            GasLimit = GasLimits.Transfer,
            To = Key.Address,
            Sidecar = Sidecars.Of(new byte[BlobSidecar.BlobLength]),
        };
        Signature signature = Assert.IsType<SigningOutcome.Signed>(
            await Key.SignAsync(old.SigningMessage(), TestContext.Current.CancellationToken)).Signature;

        await StepAsync(new LaneAttempt(Bid, IsCancel: true, 9, old.With(signature).Hash, Signature: signature));

        Assert.Equal(old.With(signature).Raw, Assert.Single(_pool.Sent));
    }

    private async Task StepAsync(LaneAttempt attempt)
    {
        LaneView view = new(new L1Block(10, default, default, 120, 1UL, 30_000_000, 0, 0), 0, 0, UInt256.MaxValue,
            default, [], [], []);
        MemoryLaneOwner owner = new(new LaneState(Key.Address, [new LaneItem(0, Job, [attempt])]));
        LaneStep step = await new TransactionManager(new L1Client(_pool), Key, Anvil.ChainId)
            .StepAsync(owner, view, new PublishingPolicy(), TestContext.Current.CancellationToken);
        Assert.Null(step.Failure);
    }

    private sealed class Pool : IJsonRpc
    {
        public string Endpoint => "pool";

        public List<Bytes> Sent { get; } = [];

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default)
        {
            string? result = null;
            if (method == "eth_sendRawTransaction")
            {
                Sent.Add(Bytes.FromHex($"{parameters[0]}"));
                result = $"{default(Hash256)}";
            }

            return Task.FromResult<JsonElement>(
                JsonSerializer.SerializeToElement(result));
        }
    }
}
