using System.Text.Json;
using Cloud.Harness;
using Cloud.L1.Abi;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>What viem's actions for the OP stack call and read is what the contracts have.</summary>
public sealed class OpStackTests
{
    private const string Script = """
        import { portalAbi, l2OutputOracleAbi, l2ToL1MessagePasserAbi } from './node_modules/viem/_esm/op-stack/abis.js';
        import { toFunctionSelector, toEventSelector } from 'viem';
        const pick = (abi, names) => Object.fromEntries(names.map((name) => {
          const item = abi.find((entry) => entry.name === name);
          return [name, item.type === 'event' ? toEventSelector(item) : toFunctionSelector(item)];
        }));
        console.log(JSON.stringify({
          Portal: {
            ...pick(portalAbi, ['proveWithdrawalTransaction', 'finalizeWithdrawalTransaction', 'provenWithdrawals', 'finalizedWithdrawals', 'version', 'WithdrawalProven', 'WithdrawalFinalized']),
            ...pick(portalAbi, ['depositTransaction', 'donateETH', 'l2Sender', 'TransactionDeposited']),
            ...pick(l2OutputOracleAbi, ['latestOutputIndex', 'L2_BLOCK_TIME', 'SUBMISSION_INTERVAL', 'OutputsDeleted']),
            ...pick(l2OutputOracleAbi, ['getL2Output', 'getL2OutputIndexAfter', 'nextOutputIndex', 'FINALIZATION_PERIOD_SECONDS', 'OutputProposed']),
          },
          Rollup: pick(portalAbi, ['depositTransaction']),
          MessagePasser: pick(l2ToL1MessagePasserAbi, ['initiateWithdrawal', 'messageNonce', 'sentMessages', 'MESSAGE_VERSION', 'MessagePassed']),
        }));
        """;

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Viem_s_withdrawal_actions_find_every_function_and_event_that_they_use()
    {
        string folder = Path.Combine(Checkout.Root, "tests", "clients");
        if (!Directory.Exists(Path.Combine(folder, "node_modules", "viem")))
        {
            Assert.Skip("viem is not installed; run: npm ci (in tests/clients/)");
        }

        string text = await Command.NodeJsAsync(folder, "--input-type=module", "--eval", Script);
        using JsonDocument expected = JsonDocument.Parse(text);
        foreach ((string contract, ContractArtifact artifact) in ((string, ContractArtifact)[])[("Portal", ContractArtifact.Portal), ("Rollup", ContractArtifact.Rollup), ("MessagePasser", ContractArtifact.MessagePasser)])
        {
            foreach (JsonProperty entry in expected.RootElement.GetProperty(contract).EnumerateObject())
            {
                string selector = entry.Value.GetString()!;
                Assert.Equal($"{entry.Name} {selector}", $"{entry.Name} {(selector.Length > 10 ? artifact.Topic(entry.Name).ToString() : artifact.Selector(entry.Name).ToString())}");
            }
        }
    }
}
