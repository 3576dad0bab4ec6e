using System.Collections.Immutable;
using System.Text;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;

namespace Cloud.Bridge.Tokens;

/// <summary>The token bridge of a rollup: a contract on each side, whose addresses follow from the rollup's. Anybody may put them up (contracts/src/L1StandardBridge.sol).</summary>
public sealed class TokenBridge
{
    private const byte Create2Prefix = 0xff;

    // What a contract's address is shifted by on the L2 (contracts/src/Aliasing.sol).
    private static readonly UInt256 Alias = UInt256.Parse("0x1111000000000000000000000000000000001111");

    private readonly Address _sender;
    private readonly IRollupContract _contract;

    /// <summary>Knows the bridge of a rollup of the newest contract version.</summary>
    /// <param name="rollup">The rollup contract.</param>
    public TokenBridge(in Address rollup)
        : this(rollup, ContractVersions.Newest)
    {
    }

    /// <summary>Knows the bridge of a rollup.</summary>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="contract">Its contract version, which decides the bridge's code and so all addresses.</param>
    public TokenBridge(in Address rollup, IRollupContract contract)
    {
        _contract = contract;
        CreationOnL1 = Creation(CodeOf(nameof(ContractArtifact.L1StandardBridge)), new AbiTuple().Add(rollup));
        OnL1 = Created(Deployer, CreationOnL1);
        _sender = Shift(OnL1);
        CreationOnL2 = Creation(CodeOf(nameof(ContractArtifact.L2StandardBridge)), new AbiTuple().Add(OnL1));
        OnL2 = Created(Deployer, CreationOnL2);
    }

    /// <summary>Creates a contract at an address that follows from its code, on every chain: takes a salt and creation code. Who needs it sends <see cref="DeployerTransaction"/>.</summary>
    public static Address Deployer { get; } = Address.Parse("0x4e59b44847b379578588920cA78FbF26c0B4956C");

    /// <summary>Who signs <see cref="DeployerTransaction"/>, and needs <see cref="DeployerPrice"/> for it.</summary>
    public static Address DeployerSigner { get; } = Address.Parse("0x3fab184622dc19b6109349b94811493bf2a45362");

    /// <summary>Wei.</summary>
    public static UInt256 DeployerPrice { get; } = UInt256.Parse("10000000000000000");

    /// <summary>Creates <see cref="Deployer"/>. Its signature is made up, so that nobody has the key, and good on every chain.</summary>
    public static Bytes DeployerTransaction { get; } = Bytes.FromHex(
        "0xf8a58085174876e800830186a08080b853604580600e600039806000f350fe7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffe03601600081602082378035828234f58015156039578182fd5b8082525050506014600cf31ba02222222222222222222222222222222222222222222222222222222222222222a02222222222222222222222222222222222222222222222222222222222222222");

    /// <summary>The contract on L1, which tokens are approved for.</summary>
    public Address OnL1 { get; }

    /// <summary>The contract on the L2.</summary>
    public Address OnL2 { get; }

    /// <summary>Calldata of <see cref="Deployer"/> on L1.</summary>
    public Bytes CreationOnL1 { get; }

    /// <summary>Calldata of <see cref="Deployer"/> on the L2. The bridge opens with the withdrawal that this transaction makes.</summary>
    public Bytes CreationOnL2 { get; }

    /// <summary>Where the L2's side of a token is, or will be.</summary>
    /// <param name="token">The token on L1.</param>
    /// <param name="name">Its name.</param>
    /// <param name="symbol">Its symbol.</param>
    /// <param name="decimals">Its decimals.</param>
    /// <returns>The address.</returns>
    public Address TokenOnL2(in Address token, string name, string symbol, byte decimals) =>
        Created(OnL2, Creation(CodeOf(nameof(ContractArtifact.BridgedToken)), Describe(token, name, symbol, decimals)));

    /// <summary>Calldata of <see cref="OnL2"/> that makes the L2's side of a token.</summary>
    /// <param name="token">The token on L1.</param>
    /// <param name="name">Its name.</param>
    /// <param name="symbol">Its symbol.</param>
    /// <param name="decimals">Its decimals.</param>
    /// <returns>Calldata.</returns>
    public static Bytes CreateToken(in Address token, string name, string symbol, byte decimals) =>
        L2StandardBridgeAbi.CreateOptimismMintableERC20WithDecimals(token, name, symbol, decimals);

    /// <summary>Calldata of either contract that brings tokens to the other side. On L1 the token must be approved for it.</summary>
    /// <param name="localToken">The token on the side of the contract.</param>
    /// <param name="remoteToken">The token on the other side.</param>
    /// <param name="to">Who gets them.</param>
    /// <param name="amount">How much, in the token's smallest unit.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Send(in Address localToken, in Address remoteToken, in Address to, in UInt256 amount) =>
        Send(localToken, remoteToken, to, amount, 0);

    /// <summary>The same for a token whose transfer on the other side costs more than that of a common one.</summary>
    /// <param name="localToken">The token on the side of the contract.</param>
    /// <param name="remoteToken">The token on the other side.</param>
    /// <param name="to">Who gets them.</param>
    /// <param name="amount">How much, in the token's smallest unit.</param>
    /// <param name="extraGas">The additional gas on the other side.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Send(
        in Address localToken, in Address remoteToken, in Address to, in UInt256 amount, ulong extraGas) =>
        L1StandardBridgeAbi.BridgeERC20To(localToken, remoteToken, to, amount, extraGas, extraData: default);

    /// <summary>After the end of the chain: calldata of <see cref="OnL1"/> that pays what the sender has of a token in the last state.</summary>
    /// <param name="token">The token on L1.</param>
    /// <param name="tokenOnL2">Its side on the L2, which the bridge has made.</param>
    /// <param name="to">Who gets them.</param>
    /// <param name="last">The last checkpoint.</param>
    /// <param name="header">Its header.</param>
    /// <param name="accountProof">Nodes from its state root to the token on the L2.</param>
    /// <param name="balanceProof">Nodes from there to the sender's balance, in <see cref="BalanceSlot"/>.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Claim(
        in Address token, in Address tokenOnL2, in Address to, CheckpointRecord last, CheckpointHeader header, ImmutableArray<Bytes> accountProof, ImmutableArray<Bytes> balanceProof)
    {
        ArgumentNullException.ThrowIfNull(last);
        ArgumentNullException.ThrowIfNull(header);
        return L1StandardBridgeAbi.ClaimTokens(
            token, tokenOnL2, to, last.ToAbi(), header.Encode(), accountProof, balanceProof);
    }

    /// <summary>Where a token of this bridge keeps an account's balance.</summary>
    /// <param name="token">The token on L1.</param>
    /// <param name="account">The account.</param>
    /// <returns>The slot.</returns>
    public Hash256 BalanceSlot(in Address token, in Address account) => _contract.BalanceSlot(token, account);

    /// <summary>Reads a deposit of tokens or ether.</summary>
    /// <param name="message">A message of the inbox.</param>
    /// <returns>The deposit; null where the message brings nothing over this bridge.</returns>
    public TokenDeposit? ReadDeposit(InboxMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return message.Sender == _sender && message.To == OnL2 ? ReadMessage(message.Data, isForL1: false) : null;
    }

    /// <summary>What a withdrawal pays: what it tells this bridge to, or else its own ether.</summary>
    /// <param name="withdrawal">Any withdrawal.</param>
    /// <returns>The payment.</returns>
    public BridgePayment PaymentOf(Withdrawal withdrawal)
    {
        ArgumentNullException.ThrowIfNull(withdrawal);
        return ReadWithdrawal(withdrawal) is { } paid
            ? new BridgePayment(paid.Token, paid.From, paid.To, paid.Amount)
            : new BridgePayment(default, withdrawal.Sender, withdrawal.Target, withdrawal.Value);
    }

    /// <summary>After the end of the chain: calldata of <see cref="OnL1"/> that gives tokens back to their sender which the L2 never saw.</summary>
    /// <param name="last">The last checkpoint.</param>
    /// <param name="message">The message that brought them.</param>
    /// <param name="deposit">What <see cref="ReadDeposit"/> gave for it.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Refund(CheckpointRecord last, InboxMessage message, TokenDeposit deposit)
    {
        ArgumentNullException.ThrowIfNull(last);
        ArgumentNullException.ThrowIfNull(message);
        ArgumentNullException.ThrowIfNull(deposit);
        (Address from, Address to, UInt256 amount, Bytes extra) =
            (deposit.From, deposit.To, deposit.Amount, deposit.ExtraData);
        return deposit.Token == default
            ? L1StandardBridgeAbi.RefundETH(last.ToAbi(), message.Index, message.GasLimit, from, to, amount, extra)
            : L1StandardBridgeAbi.RefundDeposit(
                last.ToAbi(), message.Index, message.GasLimit, deposit.Token, deposit.TokenOnL2, from, to, amount, extra);
    }

    /// <summary>What a withdrawal tells this bridge to pay; null for any other withdrawal.</summary>
    internal TokenDeposit? ReadWithdrawal(Withdrawal withdrawal) =>
        withdrawal.Sender == OnL2 ? ReadMessage(withdrawal.Data, isForL1: true) : null;

    /// <summary>Reads what one end calls the other with. The token of the end that is called comes first.</summary>
    private static TokenDeposit? ReadMessage(Bytes call, bool isForL1)
    {
        if (L2StandardBridgeAbi.ReadFinalizeBridgeETH(call) is { } ether)
        {
            return new(default, default, ether.From, ether.To, ether.Amount, ether.ExtraData);
        }

        if (L2StandardBridgeAbi.ReadFinalizeBridgeERC20(call) is not { } sent)
        {
            return null;
        }

        (Address onL1, Address onL2) =
            isForL1 ? (sent.LocalToken, sent.RemoteToken) : (sent.RemoteToken, sent.LocalToken);
        return new(onL1, onL2, sent.From, sent.To, sent.Amount, sent.ExtraData);
    }

    private ContractArtifact CodeOf(string name) => _contract.Artifact(name);

    private static AbiTuple Describe(in Address token, string name, string symbol, byte decimals) =>
        new AbiTuple().Add(token).AddBytes(Encoding.UTF8.GetBytes(name)).AddBytes(Encoding.UTF8.GetBytes(symbol)).Add((ulong)decimals);

    /// <summary>A salt of zero, and creation code with arguments.</summary>
    private static Bytes Creation(ContractArtifact contract, AbiTuple arguments) => (byte[])[.. new byte[Hash256.Length], .. contract.CreationCode.Span, .. arguments.Encode()];

    private static Address Shift(in Address contract)
    {
        Span<byte> word = stackalloc byte[Hash256.Length];
        (UInt256.FromBigEndian(contract.ToArray()) + Alias).WriteBigEndian(word);
        return new Address(word[^Address.Length..]);
    }

    /// <summary>EIP-1014.</summary>
    private static Address Created(in Address creator, Bytes creation)
    {
        Hash256 code = Keccak256.Hash(creation.Span[Hash256.Length..]);
        byte[] preimage = [Create2Prefix, .. creator.ToArray(), .. creation.Span[..Hash256.Length], .. code.ToArray()];
        return new Address(Keccak256.Hash(preimage).ToArray().AsSpan(Hash256.Length - Address.Length));
    }
}
