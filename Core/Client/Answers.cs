using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Nethereum.Web3;

namespace Cloud.Client;

/// <summary>Reads what a server has answered, which can be anything.</summary>
internal static class Answers
{
    /// <summary>A field; null where it is missing or null.</summary>
    public static JsonElement? Find(this JsonElement parent, string name) =>
        parent.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value : null;

    public static string Text(this JsonElement parent, string name) =>
        parent.GetProperty(name).GetString() ?? throw new FormatException($"{name} is null.");

    public static Bytes Hex(this JsonElement parent, string name) => Bytes.FromHex(parent.Text(name));

    /// <summary>Nethereum's requests take no token.</summary>
    public static Task<T> AskAsync<T>(this IWeb3 web3, string method, object[] values, CancellationToken token) =>
        web3.Client.SendRequestAsync<T>(method, null, values).WaitAsync(token);

    /// <summary>Runs a request with its parsing, and gives each of their many failures one type.</summary>
    public static async Task<T> GuardAsync<T>(
        Func<Task<T>> request, Func<Exception, PreconfException> wrap, CancellationToken token)
    {
        try
        {
            return await request().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not PreconfException)
        {
            token.ThrowIfCancellationRequested();
            throw wrap(failure);
        }
    }
}
