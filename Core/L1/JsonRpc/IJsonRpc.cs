using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cloud.L1.JsonRpc;

/// <summary>A JSON-RPC server.</summary>
/// <remarks>A call throws <see cref="L1Exception"/> if the server gives no result.</remarks>
public interface IJsonRpc
{
    /// <summary>Where it is, for messages; without credentials.</summary>
    string Endpoint { get; }

    /// <summary>Calls a method.</summary>
    /// <param name="method">Name of the method.</param>
    /// <param name="parameters">Its parameters in their order.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The result, which may be JSON's null.</returns>
    Task<JsonElement> CallAsync(string method, JsonArray parameters, CancellationToken cancellationToken = default);

    /// <summary>Asks for a block, of which the header is enough.</summary>
    /// <param name="block">Its tag, height or hash, as JSON-RPC has them.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>An object with the header's fields, or JSON's null.</returns>
    Task<JsonElement> GetHeaderAsync(string block, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(block);
        RpcQuestion question = RpcQuestion.ForHeader(block);
        return CallAsync(question.Method, question.Parameters, cancellationToken);
    }

    /// <summary>How each of the servers is doing. A plain connection keeps no record.</summary>
    /// <param name="chainTime">The time by which the chain's blocks are made.</param>
    /// <returns>The same servers in the same order each time.</returns>
    internal IReadOnlyList<EndpointStatus> Report(DateTimeOffset chainTime) => [];

    /// <summary>Asks each of the other servers once, for a second opinion. A single server has no others.</summary>
    /// <remarks>Of a block only the header may come.</remarks>
    /// <param name="except">The <see cref="Endpoint"/> that gave the first opinion.</param>
    /// <param name="method">Name of the method.</param>
    /// <param name="parameters">Its parameters in their order.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The results of those that answered.</returns>
    Task<IReadOnlyList<(string Endpoint, JsonElement Result)>> CallOthersAsync(
        string except, string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
        Task.FromResult<IReadOnlyList<(string, JsonElement)>>([]);

    /// <summary>Gives calls to the servers that are not in use. Their answers count for nothing.</summary>
    /// <param name="method">Name of the method.</param>
    /// <param name="calls">The parameters of each call. Every server gets the calls in this order.</param>
    /// <param name="cancellationToken">Ends the calls.</param>
    Task TellOthersAsync(string method, IEnumerable<JsonArray> calls, CancellationToken cancellationToken = default) =>
        Task.CompletedTask;

    /// <summary>Says that the last answer cannot be true. A single server has nobody to take its place and does nothing.</summary>
    void Distrust()
    {
    }
}
