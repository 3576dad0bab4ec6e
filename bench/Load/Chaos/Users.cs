using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.L1.Contracts;
using Cloud.Testing;
using Cloud.Testing.Load;
using Cloud.Traffic;

namespace Cloud.Load.Chaos;

/// <summary>The traffic on the L2. All its ether has come by deposits, so the portal must back it.</summary>
internal sealed class Users
{
    private const int Traders = 5;
    private const int FirstAccount = 10;

    /// <summary>Random bytes do not compress, so two such transactions in a slot need a second blob.</summary>
    private const int LargeBytes = 100_000;

    /// <summary>Loops over point evaluations of no input. That fills a block's slow gas, and takes no CPU.</summary>
    private static readonly byte[] SlowProgram = Convert.FromHexString("5b5f5f5f5f600a61c350fa56");

    /// <summary>Heavy transactions take the second prover about a second, so they are rare.</summary>
    private static readonly TimeSpan HeavyInterval = Run.Slot * 10;

    private readonly Run _run;
    private readonly Site _site;
    private readonly Random _random;
    private readonly Wallet[] _wallets;
    private Queue<HeavyProgram> _heavy = [];
    private DateTimeOffset _heavyDue;
    private DemoContracts? _demo;

    internal Users(Run run, Site site, Promises promises)
    {
        (_run, _site, _random) = (run, site, run.Scenario.RandomOf("users"));
        IEnumerable<TestAccount> accounts = Enumerable.Range(FirstAccount, Traders + 3).Select(TestAccount.Of);
        _wallets = [.. accounts.Select(account => new Wallet(run, site, promises, account))];
    }

    /// <summary>Sends nothing until the faults are over.</summary>
    internal Wallet Latecomer => _wallets[^1];

    /// <summary>Sends nothing but what goes between the chains.</summary>
    internal Wallet Traveller => _wallets[^2];

    /// <summary>When each gateway has last accepted a transaction.</summary>
    internal ConcurrentDictionary<Machine, DateTimeOffset> LastAccepted { get; } = [];

    private Wallet Deployer => _wallets[^3];

    internal static TransactionFields Transfer(Address to, UInt256 value) =>
        new() { To = to, Value = value, GasLimit = 21_000 };

    /// <summary>Deposits for all users, and waits until every gateway shows that.</summary>
    internal async Task FundAsync(L1Account payer)
    {
        foreach (Wallet wallet in _wallets)
        {
            Bytes deposit = RollupCalls.Deposit(wallet.Account.Address, 100_000, []);
            await payer.SendAsync(_site.Rollup, deposit, L1Account.Ether * 10_000);
        }

        await _run.RequireAsync(Check.Start, 25, "every gateway shows the users' deposits", async () =>
        {
            string last = $"{_wallets[^1].Account.Address}";
            JsonNode?[] balances = await Task.WhenAll(
                _site.Gateways.Select(gateway => Wallet.AskAsync(gateway, "eth_getBalance", last, "latest")));
            return balances.All(static balance => balance is not null && $"{balance}" != "0x0");
        });
        if (_run.Has(Item.DemoMix))
        {
            await DeployDemoAsync();
        }
    }

    /// <summary>Sends at the scenario's rate, until it is cancelled.</summary>
    internal async Task SendAsync(CancellationToken token)
    {
        int longestPause = (int)(_site.Deployment.Genesis.Timing.Chunk.TotalMilliseconds * 2 / 3);
        DateTimeOffset begin = DateTimeOffset.UtcNow;
        for (long number = 0; ; number++)
        {
            bool idles = _run.Has(Item.Resting) && _random.Next(25) == 0;
            TimeSpan pause = idles ? Run.Slot * 4
                : _run.Scenario.Tps is { } rate ? begin.AddSeconds((double)number / rate) - DateTimeOffset.UtcNow
                : TimeSpan.FromMilliseconds(_random.Next(longestPause));
            await Task.Delay(pause > TimeSpan.Zero ? pause : TimeSpan.Zero, token);
            Wallet wallet = _wallets[_random.Next(Traders)];
            IReadOnlyList<Machine> gateways = _site.Gateways;
            Machine gateway = gateways[_random.Next(gateways.Count)];
            if (_run.Scenario.IsHarmless && !gateway.IsHeard)
            {
                // A second signature would come right after a restart, so no flashblock may go unseen then.
                continue;
            }

            bool isLarge = _run.Has(Item.LargeCalldata) && _random.Next(30) == 0;
            for (int i = isLarge ? 2 : 1; i > 0; i--)
            {
                if (await wallet.SendAsync(gateway, isLarge ? [Large(wallet)] : Choose(wallet, number)) is not null)
                {
                    LastAccepted[gateway] = DateTimeOffset.UtcNow;
                }
            }

            if (!_run.Scenario.IsHarmless)
            {
                await SendHeavyAsync(wallet, gateway);
            }
        }
    }

    private static TransactionFields Call(Address? to, byte[] data, ulong gas) =>
        new() { To = to, Data = data, GasLimit = gas };

    /// <summary>Sends the next heavy transaction that is due. One that is not accepted stays due.</summary>
    private async Task SendHeavyAsync(Wallet wallet, Machine gateway)
    {
        if (DateTimeOffset.UtcNow >= _heavyDue)
        {
            (_heavy, _heavyDue) = (new(HeavyProgram.All), DateTimeOffset.UtcNow + HeavyInterval);
        }

        if (_heavy.TryPeek(out HeavyProgram? next)
            && await wallet.SendAsync(gateway, Call(null, next.Code, next.Gas)) is { } hash)
        {
            _run.Say($"transaction {hash} makes {_heavy.Dequeue().Name}");
        }
    }

    private TransactionFields Large(Wallet wallet)
    {
        byte[] data = new byte[LargeBytes];
        _random.NextBytes(data);
        return Call(wallet.Account.Address, data, 21_000 + (40 * LargeBytes));
    }

    private TransactionFields[] Choose(Wallet wallet, long number)
    {
        Address to = _wallets[_random.Next(Traders)].Account.Address;
        ulong some = 1_000_000 + (ulong)_random.Next(1_000_000);
        return _random.Next(10) switch
        {
            < 5 when _run.Has(Item.RandomPrograms) =>
                [Call(null, RandomProgram.Create(_run.Scenario.Seed, number), RandomProgram.Gas)],
            5 when _demo is { } demo => [Call(demo.First, DemoContracts.TransferData(to, some), 100_000)],
            6 when _demo is { } demo =>
                [Call(demo.Router, demo.SwapData(some % 2 == 0, some, wallet.Account.Address), 250_000)],
            7 when _run.Has(Item.Bundles) => [Transfer(to, some), Transfer(to, some + 1)],
            8 when _run.Has(Item.RandomPrograms) => [Call(null, SlowProgram, 4 * some)],
            _ => [Transfer(to, some)],
        };
    }

    private async Task DeployDemoAsync()
    {
        _demo = DemoContracts.TryLoad(Deployer.Account, [.. _wallets.Take(Traders).Select(one => one.Account)])
            ?? throw new SeedEndedException(Check.Start, "Uniswap is not installed in bench/uniswap");
        foreach (DemoCall step in _demo.Setup)
        {
            Wallet wallet = _wallets.Single(one => one.Account == step.From);
            TransactionFields call = Call(step.To, step.Data, step.Gas);
            if (!await _run.UntilAsync(10, async () => await wallet.SendAsync(_site.Gateways[0], call) is not null))
            {
                throw new SeedEndedException(Check.Start, "the gateway accepts no transaction");
            }
        }
    }
}
