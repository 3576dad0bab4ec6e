using System.Buffers.Binary;
using System.Collections;
using System.Collections.Concurrent;
using System.Numerics;
using Cloud.Ethereum.Primitives;
using Nethereum.ABI;
using Nethereum.ABI.FunctionEncoding;
using Nethereum.ABI.Model;

namespace Cloud.L1.Abi;

/// <summary>Encodes calldata with Nethereum. Only the generated bindings call it.</summary>
internal static class AbiCall
{
    private static readonly ConcurrentDictionary<string, Parameter[]> Parsed = new(StringComparer.Ordinal);

    /// <summary>The calldata of a function without arguments.</summary>
    public static Bytes Selector(uint selector)
    {
        byte[] bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, selector);
        return bytes;
    }

    /// <summary>The calldata of a function with arguments.</summary>
    public static Bytes Encode(uint selector, string types, object[] values) =>
        (byte[])[.. Selector(selector).Span, .. Encode(types, values).Span];

    /// <summary>Encodes arguments.</summary>
    /// <param name="types">As in a signature, such as <c>uint256,(address,bytes)[]</c>.</param>
    /// <param name="values">One for each type.</param>
    public static Bytes Encode(string types, object[] values) =>
        new ParametersEncoder().EncodeParameters(Parsed.GetOrAdd(types, Parse), [.. values.Select(ToNethereum)]);

    private static object ToNethereum(object value) => value switch
    {
        ulong or bool or string => value,
        UInt256 number => ToBigInteger(number),
        Address address => address.ToString(),
        Hash256 hash => hash.ToArray(),
        Bytes bytes => bytes.ToArray(),
        IAbiStruct tuple => tuple.Fields.Select(ToNethereum).ToArray(),
        _ => ((IEnumerable)value).Cast<object>().Select(ToNethereum).ToList(),
    };

    private static BigInteger ToBigInteger(UInt256 number)
    {
        Span<byte> word = stackalloc byte[Hash256.Length];
        number.WriteBigEndian(word);
        return new BigInteger(word, isUnsigned: true, isBigEndian: true);
    }

    private static Parameter[] Parse(string types)
    {
        List<Parameter> parameters = [];
        for ((int at, int start, int depth) = (0, 0, 0); at <= types.Length; at++)
        {
            if (at == types.Length || (types[at] == ',' && depth == 0))
            {
                parameters.Add(ParseOne(types[start..at], parameters.Count + 1));
                start = at + 1;
            }
            else if (types[at] is '(' or ')')
            {
                depth += types[at] == '(' ? 1 : -1;
            }
        }

        return [.. parameters];
    }

    private static Parameter ParseOne(string type, int place)
    {
        int end = type.LastIndexOf(')');
        if (end < 0)
        {
            return new Parameter(type, place);
        }

        Parameter tuple = new($"tuple{type[(end + 1)..]}", place);
        ((TupleType)((tuple.ABIType as ArrayType)?.ElementType ?? tuple.ABIType)).SetComponents(Parse(type[1..end]));
        return tuple;
    }
}
