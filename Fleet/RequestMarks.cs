using System.Security.Cryptography;
using Cloud.Gateway.Operators;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>
/// Names, inside a rollup's folder, the requests that have brought or removed it. A mark is written before the folder
/// moves, so an attempt that follows a crash finds what its request has done.
/// </summary>
internal static class RequestMarks
{
    /// <summary>The same for all attempts of a request; null without an idempotency key.</summary>
    internal static string? Of(HttpRequest request) => IdempotentRequests.SeedOf(request.HttpContext) is { } seed
        ? Convert.ToHexStringLower(SHA256.HashData(seed))
        : null;

    internal static void Add(string folder, string? mark)
    {
        if (mark is not null)
        {
            DurableFile.Write(FileOf(folder, mark), []);
        }
    }

    internal static bool Has(string? folder, string? mark) =>
        folder is not null && mark is not null && File.Exists(FileOf(folder, mark));

    private static string FileOf(string folder, string mark) => Path.Combine(folder, $"request-{mark}");
}
