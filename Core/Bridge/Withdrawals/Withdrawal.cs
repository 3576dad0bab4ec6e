using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.Bridge.Withdrawals;

/// <summary>A message from L2 to L1, as the message passer recorded it (contracts/src/MessagePasser.sol).</summary>
/// <param name="Nonce">The version of the encoding in the highest two bytes, and the message's place below them.</param>
/// <param name="Sender">Who sent it on L2.</param>
/// <param name="Target">Whom it calls on L1.</param>
/// <param name="Value">Wei that it takes along.</param>
/// <param name="GasLimit">Gas of the call on L1.</param>
/// <param name="Data">Its calldata.</param>
public sealed record Withdrawal(UInt256 Nonce, Address Sender, Address Target, UInt256 Value, UInt256 GasLimit, Bytes Data)
{
    /// <summary>Where the message passer is on every L2.</summary>
    public static Address MessagePasser { get; } = Address.Parse("0x4200000000000000000000000000000000000016");

    /// <summary>What names it on both sides, and stands in the message passer's storage.</summary>
    public Hash256 Hash => Keccak256.Hash(Encode().Encode());

    /// <summary>Reads an event.</summary>
    /// <param name="log">Any log of the L2.</param>
    /// <returns>The withdrawal; null where the log is none of the message passer's, or lacks a value.</returns>
    public static Withdrawal? Read(L1Log log)
    {
        ArgumentNullException.ThrowIfNull(log);
        if (log.Address != MessagePasser || MessagePasserAbi.MessagePassedEvent(log.Topics, log.Data) is not { } passed)
        {
            return null;
        }

        Withdrawal read = new(passed.Nonce, passed.Sender, passed.Target, passed.Value, passed.GasLimit, passed.Data);
        return read.Hash == passed.WithdrawalHash ? read : null;
    }

    /// <summary>Calldata of the message passer that makes a withdrawal; the value is the transaction's.</summary>
    /// <param name="target">Who gets it on L1.</param>
    /// <param name="gasLimit">Gas of the call on L1.</param>
    /// <param name="data">Calldata on L1.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Initiate(in Address target, ulong gasLimit, ReadOnlySpan<byte> data) =>
        MessagePasserAbi.InitiateWithdrawal(target, gasLimit, Bytes.CopyOf(data));

    /// <summary>Reads what <see cref="ToBytes"/> has written.</summary>
    /// <param name="data">The fields in ABI encoding.</param>
    /// <returns>The withdrawal; null where the data is none.</returns>
    public static Withdrawal? Decode(ReadOnlySpan<byte> data)
    {
        AbiReader reader = new(data);
        Withdrawal read = new(
            reader.UInt256(), reader.Address(), reader.Address(), reader.UInt256(), reader.UInt256(), reader.Bytes());
        return reader.Failed ? null : read;
    }

    /// <summary>The fields in ABI encoding, which its hash is taken of.</summary>
    /// <returns>The bytes.</returns>
    public Bytes ToBytes() => Encode().Encode();

    /// <summary>The struct that the portal's functions take.</summary>
    /// <returns>Its values in order.</returns>
    internal AbiTuple Encode() => new AbiTuple().Add(Nonce).Add(Sender).Add(Target).Add(Value).Add(GasLimit).AddBytes(Data.Span);

    internal Solidity.WithdrawalTransaction ToAbi() => new(Nonce, Sender, Target, Value, GasLimit, Data);
}
