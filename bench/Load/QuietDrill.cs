using System.CommandLine;
using System.Text.Json;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Vault;
using Cloud.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Load;

/// <summary>A quiet rollup posts batches, has them proven, and brings its fees to L1, all by itself.</summary>
internal static class QuietDrill
{
    private static readonly UInt256 Ether = 1_000_000_000_000_000_000UL;
    private static readonly Address Recipient = Address.Parse(new string('e', 40));

    internal static Command Create()
    {
        Command command = new("quiet", "A quiet rollup posts batches, and its keeper brings the fees to L1");
        command.SetAction((_, cancellation) => DrillChain.RunAsync(TimeSpan.FromMinutes(10), RunAsync, cancellation));
        return command;
    }

    private static async Task RunAsync(CancellationToken token)
    {
        PreconfCloudOptions options = new()
        {
            Plan = PreconfCloudOptions.Quick with
            {
                Slot = TimeSpan.FromSeconds(6),
                MaxBacklog = TimeSpan.FromSeconds(48),
                WithdrawalDelay = TimeSpan.FromSeconds(2),
                FeeRecipient = Recipient,
            },
            Accounts = 2,
            FundThroughInbox = true,
        };
        Environment.SetEnvironmentVariable("Silo__MaxPostDelay", "00:00:24");
        await using DrillChain chain = new(await PreconfCloud.StartAsync(options, token), token);
        PreconfCloud cloud = chain.Cloud;
        RollupL1 l1 = cloud.Services.GetRequiredService<RollupL1>();

        // It stands for the fees of a busy month.
        Transaction fees = cloud.Accounts[1].Sign(new TransactionFields
        {
            ChainId = cloud.ChainId,
            GasLimit = 50_000,
            MaxFeePerGas = 10_000_000_000,
            To = VaultContract.Address,
            Value = Ether * 20UL,
        });
        await cloud.Replica.SubmitAsync(fees.Raw.Memory);
        await chain.UntilAsync(
            "L1 has a batch", () => l1.View?.State.Checkpoints.Any(static one => one.Record.IsInsideBatch) == true);
        await cloud.WaitForAsync<TransactionStatus.Finalized>(fees.Hash, token);
        JsonElement status = await chain.GetAsync($"transactions/{fees.Hash}");
        DrillChain.Check(status.GetProperty("state").GetString() == "finalized", "a transaction of a batch is final");

        await chain.UntilAsync("the recipient has most of the fees on L1", async () =>
            (await cloud.L1Client.GetBalanceAsync(Recipient, BlockTag.Latest, token)).Require() > Ether * 10UL);
        Console.WriteLine(await chain.CliAsync($"vault --url {cloud.Address}"));
        DrillChain.Check(cloud.Host.Alarms.Active.Length == 0, "no alarm is active");
    }
}
