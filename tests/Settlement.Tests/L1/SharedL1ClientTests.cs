using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Settlement.Tests.L1;

public sealed class SharedL1ClientTests
{
    private static readonly TimeSpan Freshness = TimeSpan.FromMilliseconds(250);

    private readonly FakeTimeProvider _time = new();
    private readonly CountingRpc _rpc = new();
    private readonly SharedL1Client _client;

    public SharedL1ClientTests() => _client = new SharedL1Client(new L1Client(_rpc), Freshness, _time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Who_asks_for_the_same_block_in_a_moment_gets_the_same_answer()
    {
        await _client.GetBlockAsync(BlockTag.Latest, Cancel);
        await _client.GetBlockAsync(BlockTag.Latest, Cancel);
        await _client.GetBlockAsync(BlockTag.Finalized, Cancel);
        Assert.Equal(2, _rpc.Asked);
        _time.Advance(Freshness * 2);
        await _client.GetBlockAsync(BlockTag.Latest, Cancel);
        Assert.Equal(3, _rpc.Asked);
    }

    [Fact]
    public async Task Who_asks_while_another_one_waits_waits_for_the_same_answer()
    {
        _rpc.Gate = new TaskCompletionSource();
        using CancellationTokenSource impatient = new();
        Task<L1Block?> first = _client.GetBlockAsync(BlockTag.Latest, impatient.Token);
        _time.Advance(Freshness * 2);
        Task<L1Block?> second = _client.GetBlockAsync(BlockTag.Latest, Cancel);

        // Who gives up takes nothing from the others.
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        _rpc.Gate.SetResult();
        Assert.Null(await second.FailureAsync());
        Assert.Equal(1, _rpc.Asked);
    }

    [Fact]
    public async Task What_failed_or_is_not_believed_is_asked_again()
    {
        _rpc.Failure = new L1Failure.Unavailable("L1 is away.");
        await Assert.ThrowsAsync<L1Exception>(() => _client.GetBlockAsync(BlockTag.Latest, Cancel));
        _rpc.Failure = null;
        Assert.Null(await _client.GetBlockAsync(BlockTag.Latest, Cancel).FailureAsync());
        _client.Distrust();
        await _client.GetBlockAsync(BlockTag.Latest, Cancel);
        Assert.Equal(3, _rpc.Asked);
    }

    [Fact]
    public async Task Each_fee_is_asked_for_once_in_a_moment()
    {
        _rpc.Result = "0x7";
        await _client.GetPriorityFeeAsync(Cancel);
        _rpc.Result = "0x9";
        Assert.Equal((UInt256)7, await _client.GetPriorityFeeAsync(Cancel));
        Assert.Equal((UInt256)9, await _client.GetBlobBaseFeeAsync(Cancel));
        _time.Advance(Freshness * 2);
        Assert.Equal((UInt256)9, await _client.GetPriorityFeeAsync(Cancel));
    }

    /// <summary>A node that gives one answer to everything.</summary>
    internal sealed class CountingRpc : IJsonRpc
    {
        public string Endpoint => "counting";

        internal int Asked { get; private set; }

        internal TaskCompletionSource? Gate { get; set; }

        internal object? Result { get; set; }

        internal L1Failure? Failure { get; set; }

        public async Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default)
        {
            Asked++;
            await (Gate?.Task ?? Task.CompletedTask);
            return Failure is { } failure ? throw new L1Exception(failure) : JsonSerializer.SerializeToElement(Result);
        }
    }
}
