using Cloud.Settlement.L1;

namespace Cloud.Host.Fleet;

internal static class L1Results
{
    /// <exception cref="IOException">L1 has not answered.</exception>
    internal static T OrThrow<T>(this L1Result<T> result) =>
        result.TryGet(out T? value, out L1Failure? failure) ? value : throw new IOException(failure.Message);
}
