using System.Text.Json;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Gateway.Subscriptions;

/// <summary>Writes the part of a push that is the same for all subscribers: the result, and what follows it.</summary>
/// <param name="maxBytes">The longest message that a connection takes.</param>
internal sealed class PushWriter(long maxBytes)
{
    /// <returns>Null where it would be longer than any connection takes.</returns>
    public byte[]? TryWrite(Action<Utf8JsonWriter> write)
    {
        using PooledBuffer buffer = new((int)Math.Min(maxBytes, Array.MaxLength));
        try
        {
            using (Utf8JsonWriter writer = new(buffer, RpcJson.WriterOptions))
            {
                write(writer);
            }

            buffer.Write("}}"u8);
            return buffer.Written.ToArray();
        }
        catch (RpcLimitException)
        {
            return null;
        }
    }
}
