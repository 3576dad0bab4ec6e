using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Testing;

namespace Cloud.Cli.Tests;

/// <summary>An ERC-20 token on L1 of which the first test account has all.</summary>
internal static class TestToken
{
    /// <summary>In its smallest unit, of which a whole one has a million.</summary>
    internal const ulong Supply = 1_000_000_000_000;

    /// <summary>Deploys one. Whoever creates a bridged token can mint it, and so this is one of those.</summary>
    internal static Task<Address> DeployAsync(IL1Client l1, ulong chainId, CancellationToken cancellationToken) =>
        DeployAsync(l1, chainId, null, cancellationToken);

    /// <summary>The same, with as many again for a second holder.</summary>
    internal static async Task<Address> DeployAsync(
        IL1Client l1, ulong chainId, TestAccount? second, CancellationToken cancellationToken)
    {
        IL1Signer key = Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(Hex.Decode(TestAccount.Of(0).PrivateKey))).Signer;
        L1Sender sender = new(l1, key, chainId, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(200), TimeProvider.System);
        Bytes arguments = TokenBridge.CreateToken(default, "Dollars", "USD", 6);
        SenderOutcome created = await sender.SendAsync(null, (byte[])[.. ContractArtifact.BridgedToken.CreationCode.Span, .. arguments.Span[4..]], default, 3_000_000, cancellationToken: cancellationToken);
        Address token = Assert.IsType<SenderOutcome.Mined>(created).Receipt.ContractAddress!.Value;
        foreach (TestAccount holder in new[] { TestAccount.Of(0), second }.OfType<TestAccount>())
        {
            Bytes mint = new AbiTuple().Add(holder.Address).Add(Supply)
                .EncodeCall(ContractArtifact.BridgedToken.Selector("mint").Span);
            Assert.IsType<SenderOutcome.Mined>(
                await sender.SendAsync(token, mint, default, 200_000, cancellationToken: cancellationToken));
        }

        return token;
    }

    /// <summary>What an account has of it on L1.</summary>
    internal static async Task<UInt256> BalanceAsync(IL1Client l1, Address token, Address account, CancellationToken cancellationToken)
    {
        Bytes call = new AbiTuple().Add(account).EncodeCall(ContractArtifact.BridgedToken.Selector("balanceOf").Span);
        CallOutcome units = await l1.CallAsync(new L1Call(token, call), BlockTag.Latest, cancellationToken);
        return UInt256.FromBigEndian(Assert.IsType<CallOutcome.Returned>(units).Data.Span);
    }
}
