using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm.Journal;

namespace Cloud.Execution.Processing;

public sealed partial class BlockExecution
{
    /// <summary>Carries out a <see cref="Cheat"/> whose transaction has ended. Other data has no effect.</summary>
    private TransactionResult.Included RunCheat(TransactionFields carrier, TransactionResult.Included result)
    {
        ReadOnlySpan<byte> data = carrier.Data.Span;
        if (data.Length <= Address.Length || !_state.GetAccount(Cheat.Address).HasCode)
        {
            return result;
        }

        JournaledAccount account = _state.GetAccount(new Address(data.Slice(1, Address.Length)));
        ReadOnlySpan<byte> argument = data[(1 + Address.Length)..];
        switch ((Cheat.Kind)data[0], argument.Length)
        {
            case (Cheat.Kind.Balance, Cheat.BalanceLength):
                _state.SetBalance(account, UInt256.FromBigEndian(argument));
                break;
            case (Cheat.Kind.Nonce, sizeof(ulong)):
                _state.SetNonce(account, Math.Max(account.Nonce, (ulong)UInt256.FromBigEndian(argument)));
                break;
            case (Cheat.Kind.Code, _):
                // With a nonce the account is never empty, which would delete its storage.
                _state.SetNonce(account, Math.Max(account.Nonce, 1));
                _state.SetCode(account, argument.ToArray());
                break;
            case (Cheat.Kind.Storage, 2 * UInt256.Length):
                _state.SetNonce(account, Math.Max(account.Nonce, 1));
                int slot = _state.WarmSlot(account, UInt256.FromBigEndian(argument[..UInt256.Length]), out _);
                _state.SetStorage(account, slot, UInt256.FromBigEndian(argument[UInt256.Length..]));
                break;
            case (Cheat.Kind.Call, >= Address.Length + UInt256.Length):
                TransactionFields call = new()
                {
                    Type = TransactionType.Deposit,
                    To = new Address(argument[..Address.Length]),
                    Value = UInt256.FromBigEndian(argument.Slice(Address.Length, UInt256.Length)),
                    Data = argument[(Address.Length + UInt256.Length)..].ToArray(),
                    GasLimit = carrier.GasLimit,
                };
                TransactionResult.Included called =
                    ExecuteDeposit(call, new DepositFields(default, account.Address, 0, IsSystem: false), null);
                return result with
                {
                    Receipt = result.Receipt with { Succeeded = called.Receipt.Succeeded, Logs = called.Receipt.Logs },
                };
            default:
                break;
        }

        _state.CommitTransaction();
        return result;
    }
}
