using Cloud.Ethereum.Primitives;

namespace Cloud.L1.Abi;

/// <summary>The call of a contract's view, with the form of its answer.</summary>
/// <typeparam name="T">What the view returns.</typeparam>
public sealed class ContractView<T>
    where T : struct
{
    private readonly AbiDecoder<T> _decode;

    internal ContractView(Bytes data, AbiDecoder<T> decode) => (Data, _decode) = (data, decode);

    /// <summary>The calldata.</summary>
    public Bytes Data { get; }

    /// <summary>Decodes an answer; null if it is too short, or a value is out of range.</summary>
    public T? Read(Bytes answer) => AbiReader.Read(answer.Span, _decode);
}
