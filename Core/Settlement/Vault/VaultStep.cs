using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Vault;

/// <summary>One L1 transaction on the way of fees from the vault to the keys and the owner.</summary>
public abstract record VaultStep
{
    private VaultStep(UInt256 value) => Value = value;

    /// <summary>Wei that it moves.</summary>
    public UInt256 Value { get; }

    /// <summary>What it is, as the subject of a sentence.</summary>
    public string Describe() => this switch
    {
        Withdraw => $"the withdrawal of {EtherAmount.Text(Value)} from the vault",
        Prove => $"the proof of the withdrawal of {EtherAmount.Text(Value)}",
        Deliver => $"the payment of {EtherAmount.Text(Value)} to the treasury",
        _ => $"the distribution of {EtherAmount.Text(Value)}",
    };

    /// <summary>A message from L1 makes the vault withdraw, so that the sender needs no funds on the L2.</summary>
    public sealed record Withdraw(UInt256 Value) : VaultStep(Value);

    /// <summary>Proves a withdrawal against the output at a place.</summary>
    public sealed record Prove(Withdrawal Withdrawal, ulong Output) : VaultStep(Withdrawal.Value);

    /// <summary>Has the portal pay a withdrawal to the treasury.</summary>
    public sealed record Deliver(Withdrawal Withdrawal) : VaultStep(Withdrawal.Value);

    /// <summary>Has the treasury refill the keys and pay the owner.</summary>
    public sealed record Distribute(Address Treasury, UInt256 Value) : VaultStep(Value);
}
