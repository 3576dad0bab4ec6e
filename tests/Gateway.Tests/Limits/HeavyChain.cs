using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Duties.Memory;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Limits;

/// <summary>A chain with little memory, contracts that make much data of little gas, and several clients.</summary>
internal sealed class HeavyChain(long memoryLimit) : TestChain(null, WithContracts)
{
    /// <summary>The client that <see cref="TestChain.CallAsync"/> and sockets are not.</summary>
    public const string OtherClient = "192.0.2.7";

    private ulong _nonce;

    /// <summary>Emits as many empty logs as its calldata says.</summary>
    public static Address Logger { get; } = Protocol.Primitives.Address.Parse($"0x{0x1066e2:x40}");

    /// <summary>Stores as many new slots as its calldata says.</summary>
    public static Address Storer { get; } = Protocol.Primitives.Address.Parse($"0x{0x5702e2:x40}");

    protected override long? MemoryLimit => memoryLimit;

    /// <summary>What all requests and unread answers count.</summary>
    public long BytesOfAnswers => Node.Memory[MemoryPart.Answers].Used;

    /// <param name="mebibytes">The process's memory limit.</param>
    /// <param name="configure">Changes the gateway.</param>
    /// <param name="time">The gateway's clock; null for the real one.</param>
    public static Task<HeavyChain> StartAsync(
        int mebibytes, Action<WebApplicationBuilder>? configure = null, TimeProvider? time = null) =>
        OpenAsync(new HeavyChain((long)mebibytes << 20), builder =>
        {
            builder.Configuration["Gateway:Limits:TrustedProxies"] = "1";
            builder.Services.AddSingleton(time ?? TimeProvider.System);
            configure?.Invoke(builder);
        });

    /// <summary>Sends a call of one of the two contracts.</summary>
    public async Task<Transaction> SendAsync(Address contract, int count)
    {
        ulong gas = 50_000 + ((ulong)count * (contract == Logger ? 410UL : 22_300));
        Transaction call = Transfer(0, _nonce++, contract, 0, gas, Convert.FromHexString($"{count:x64}"));
        await SendAsync(call);
        return call;
    }

    /// <summary>The answer to a request of <see cref="OtherClient"/>.</summary>
    public async Task<JsonElement> CallAsOtherAsync(string method, params object[] parameters)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, "/")
        {
            Headers = { { "X-Forwarded-For", OtherClient } },
            Content = JsonContent.Create(new { jsonrpc = "2.0", id = 1, method, @params = parameters }),
        };
        using HttpResponseMessage response = await Http.SendAsync(request, Token);
        return await response.Content.ReadFromJsonAsync<JsonElement>(Token);
    }

    private static GenesisConfig WithContracts(GenesisConfig genesis) => genesis with
    {
        Accounts =
        [
            .. genesis.Accounts,
            new GenesisAccount(Logger, default) { Code = Bytes.FromHex("0x5f355b5f5fa0600190038060025700") },
            new GenesisAccount(Storer, default)
            {
                Code = Bytes.FromHex("0x5f355b6001814360201b0155600190038060025700"),
            },
        ],
    };
}
