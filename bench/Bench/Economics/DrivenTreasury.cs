using System.Numerics;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Settlement.Vault;
using Cloud.Testing.L1;

namespace Cloud.Bench.Economics;

/// <summary>Repays a rollup's members and outside provers from its treasury. The founder sends the calls.</summary>
internal sealed class DrivenTreasury(DrivenRollup rollup)
{
    private readonly Address _treasury = VaultContract.TreasuryOf(rollup.Genesis)!.Value;
    private readonly L1Client _client = new(rollup.L1);
    private readonly L1Sender _sender = rollup.SenderOf(rollup.Keys.Keeper);

    private IEnumerable<(string Name, Address Key, Address[] Workers)> Parties => rollup.Operators.Skip(1)
        .Select(static (one, i) => ($"member {i + 1}", one.Key, one.Validators.Select(key => key.Address).ToArray()))
        .Concat(rollup.ProverKeys.Select(static (key, i) => ($"prover {i + 1}", key.Address, new[] { key.Address })));

    public async Task EnrolAsync(CancellationToken token)
    {
        RepaymentKeeper keeper = new(_sender, AnvilProcess.ChainId, _treasury);
        L1Block head = await rollup.L1.ReadHeadAsync(token);
        List<RepaymentKeeper.Step> steps = [.. await keeper.PlanForAllAsync([], head, token)];
        foreach (DrivenOperator member in rollup.Operators.Skip(1))
        {
            steps.AddRange(await keeper.PlanForOwnAsync(member.Validators, [member.Key], head, token));
        }

        foreach (RepaymentKeeper.Step step in steps)
        {
            if (await step.SendAsync(token) is not ContractCallOutcome.Mined and var outcome)
            {
                throw new InvalidOperationException($"Not mined: {step.Name}: {outcome}");
            }
        }

        // It is paid once, like the deployment.
        _ = await rollup.L1.DrainAsync(token);
    }

    /// <summary>Gives the treasury as much as the vault has, and requires that it refills each party's key.</summary>
    /// <returns>Each party's share of the fees, and its cost, in wei. The founder has the rest of both.</returns>
    public async Task<List<(string Name, double Share, double Cost)>> SettleAsync(
        List<L1Payment> payments, CancellationToken token)
    {
        UInt256 fees = rollup.Chain.ReadVault();
        await rollup.L1.SetBalanceAsync(_treasury, fees, token);
        CallOutcome answer =
            await _client.CallAsync(new(_treasury, TreasuryAbi.Workers.Data), BlockTag.Latest, token);
        Dictionary<Address, double> shares = RepaymentCalls.ReadWorkers(((CallOutcome.Returned)answer).Data)!.Enrolled
            .ToDictionary(static one => one.Account, static one => (double)(BigInteger)one.Share);
        List<(string Name, double Share, double Cost)> rows = [];
        foreach ((string name, Address key, Address[] workers) in Parties)
        {
            foreach (Address worker in workers)
            {
                _ = await _sender.SendAsync(new L1Request(_treasury, TreasuryAbi.Repay(worker)), token);
            }

            rows.Add((name, workers.Sum(one => shares[one]), payments.Sum(one => one.From == key ? one.Wei : 0)));
            if (await _client.GetBalanceAsync(key, BlockTag.Latest, token) != DrivenRollup.KeyFunds)
            {
                throw new GoalMissedException($"A key was not refilled. Its owner, share and cost: {rows[^1]}.");
            }
        }

        double cost = payments.Concat(await rollup.L1.DrainAsync(token)).Sum(static one => one.Wei);
        double rest = (double)(BigInteger)fees - shares.Values.Sum();
        return [("founder", rest, cost - rows.Sum(static row => row.Cost)), .. rows];
    }
}
