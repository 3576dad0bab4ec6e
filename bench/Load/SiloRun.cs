using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Cloud.Cli.Clustering;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Traffic;

namespace Cloud.Load;

/// <summary>Several silos of one rollup and a gateway as processes of their own, on Orleans and PostgreSQL, under load by JSON-RPC; again and again one silo is killed with -9 and started again. What the gateway had shown must be in the chain, and nothing signed twice.</summary>
internal sealed class SiloRun(SiloRunOptions options, DrillDatabase? database = null) : ILoadWatch, IDisposable
{
    private const int Users = 300;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    // Until then the others wait three times as long for a silent silo, and the goal does not apply.
    private static readonly TimeSpan WarmAfter = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SiloGoal = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FailoverGoal = TimeSpan.FromSeconds(3);

    private readonly string _operatorKey = Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(24));
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };
    private readonly StreamGaps _gaps = new();
    private readonly StreamGaps _failoverGaps = new();
    private readonly TestAccount[] _users = [.. Enumerable.Range(0, Users).Select(TestAccount.Of)];
    private readonly ConcurrentDictionary<string, DateTimeOffset> _accepted = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ulong> _shown = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _signed = new(StringComparer.Ordinal);
    private readonly ConcurrentBag<double> _latencies = [];
    private readonly ConcurrentBag<string> _doubles = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("preconf-silos-").FullName;
    private SiloProcesses? _processes;
    private readonly PersistentTarget _target = new(new HttpJsonRpc(new Uri($"http://127.0.0.1:{options.Port}/rpc"), TimeSpan.FromSeconds(60), 1 << 20, TimeProvider.System), Patience);

    private string Gateway => $"http://127.0.0.1:{options.Port}";

    internal async Task<int> RunAsync(CancellationToken cancellationToken)
    {
        if (!options.IsAzure && await ClusterTables.CreateAsync(options.Database, cancellationToken) is { } fault)
        {
            Console.Error.WriteLine($"the database cannot be used: {fault}");
            return 2;
        }

        await using LocalL1 l1 = await LocalL1.StartAsync(Path.Combine(_folder, "l1"), DateTimeOffset.UtcNow, cancellationToken: cancellationToken);
        l1.StopSaving();
        _processes = new SiloProcesses(options, _folder, _operatorKey, l1.Address);
        RollupDeployment deployment = await _processes.DeployAsync(l1, _users, cancellationToken);
        for (int silo = 1; silo <= options.Silos; silo++)
        {
            _processes.Start(silo);
        }

        _processes.Start(0);
        await UntilAsync(async () => _processes.AllRun() && (await _http.GetAsync($"{Gateway}/api/v1/network", cancellationToken)).IsSuccessStatusCode, "the gateway answers", cancellationToken);
        await UntilAsync(async () => (await AskAsync("eth_blockNumber", [], cancellationToken))?.GetValue<string>() is { Length: > 0 }, "the chain stands", cancellationToken);
        await UntilAsync(() => AreReadyAsync(cancellationToken), "all silos are ready", cancellationToken);
        long ready = Stopwatch.GetTimestamp();
        using CancellationTokenSource watching = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task watch = WatchAsync(watching.Token);
        using CancellationTokenSource sending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task send = Transfers.Of(_users, _target, deployment.Genesis.Chain.ChainId, this).RunAsync(options.Tps, null, Transfers.Next, sending.Token);
        ChainWalk chain = new(_http, new Uri($"{Gateway}/rpc"));
        Task follow = chain.FollowAsync(TimeSpan.FromSeconds(2), sending.Token);
        Console.WriteLine($"{options.Silos} silos and a gateway run; logs in {_folder}");
        await Task.Delay(options.WarmUp, cancellationToken);
        _latencies.Clear();
        _target.Receipts.Clear();

        // They are PostgreSQL's own counts, of one server, and need a gateway that stays up.
        Task figures = options.IsAzure || options.Failovers > 0 || options.Restores || options.Upgrades
            ? Task.CompletedTask
            : new ClusterFigures(_http, Gateway, options.Database, deployment.Genesis.Timing).WatchAsync(sending.Token);
        await Task.Delay(options.Before, cancellationToken);
        Console.WriteLine($"validators in each silo: {string.Join(", ", await Task.WhenAll(Enumerable.Range(1, options.Silos).Select(silo => CountValidatorsAsync(silo, cancellationToken))))}");
        int upgrades = options.Upgrades ? 1 : 0;
        if (options.Upgrades)
        {
            await UpgradeAsync(cancellationToken);
            ready = Stopwatch.GetTimestamp();
        }

        long[] readyAt = [.. Enumerable.Repeat(ready, options.Silos + 1)];
        SiloFault[] faults = [.. Enumerable.Repeat(SiloFault.Kill, options.Kills), .. Enumerable.Repeat(SiloFault.Freeze, options.Freezes), .. Enumerable.Repeat(SiloFault.Restart, options.Restarts)];
        for (int number = 0; number < faults.Length; number++)
        {
            int silo = 1 + (number % options.Silos);
            TimeSpan cold = faults[number] == SiloFault.Freeze ? WarmAfter - Stopwatch.GetElapsedTime(readyAt[silo]) : default;
            await Task.Delay(cold > options.Every ? cold : options.Every, cancellationToken);
            if (number > 0)
            {
                EndFault();
            }

            Console.WriteLine($"{DateTimeOffset.UtcNow:HH:mm:ss.fff} {faults[number]} {number + 1}, silo {silo}: {_accepted.Count} accepted, {_shown.Count} shown, {_doubles.Count} signed twice");
            _gaps.BeginFault();
            await _processes.SufferAsync(faults[number], silo, cancellationToken);

            // Its return is part of the fault, and the next one takes a silo of a whole cluster.
            await UntilAsync(() => AreReadyAsync(cancellationToken), "all silos are ready", cancellationToken);
            readyAt[silo] = Stopwatch.GetTimestamp();
        }

        await Task.Delay(options.Every, cancellationToken);
        if (faults.Length > 0)
        {
            EndFault();
        }

        for (int failover = 1; failover <= options.Failovers; failover++)
        {
            await FailOverAsync(failover, cancellationToken);
        }

        if (options.Restores)
        {
            await RestoreAsync(cancellationToken);
        }

        if (options.Outage is { } outage)
        {
            await SufferAsync(outage, cancellationToken);
            await Task.Delay(options.Every, cancellationToken);
        }

        if (options.JoinAt is { } checkpoint)
        {
            await JoinAsync(checkpoint, cancellationToken);
        }

        await sending.CancelAsync();
        await send;
        await figures;
        try
        {
            await follow;
        }
        catch (OperationCanceledException)
        {
            // It follows for as long as there is load.
        }

        Console.WriteLine($"sent: {_accepted.Count} accepted, {_target.Refusals.Values.Sum()} refused, {_target.Failed} requests failed; waiting until all of it is on L1");
        (int lost, List<string> moved) = await SettleAsync(chain, cancellationToken);
        Console.WriteLine($"on L1 up to block {chain.Number}; asking for {options.Validators} signing ledgers");
        await watching.CancelAsync();
        await watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        (int duties, int twice) = await AuditAsync(deployment, cancellationToken);
        Dictionary<string, bool> broken = await BrokenAsync(cancellationToken);
        List<string> silent = moved.FindAll(hash => !broken.ContainsKey(hash));
        foreach (string hash in silent.Take(5))
        {
            Console.WriteLine($"moved and not reported: {hash}, shown in block {_shown[hash]}, now in block {(chain.TryFind(hash, out ulong block) ? block : null)}");
        }

        int evidence = await CountAsync("/api/v1/evidence", cancellationToken);
        Percentiles shown = Percentiles.Of(_latencies);
        Console.WriteLine(
            $"{options.Kills} kills, {options.Freezes} freezes, {options.Restarts} restarts, {upgrades} upgrades, {options.Failovers} failovers, {_accepted.Count} accepted, {_shown.Count} shown, {lost} not on L1, {moved.Count} in another block than was shown, {silent.Count} of them not reported, {broken.Count} promises reported as broken, {_signed.Count} flashblocks, {_doubles.Count} signed twice; "
            + $"ledgers: {duties} duties, {twice} twice; evidence: {evidence}; in the stream after {shown.P50:F0} ms (p50), {shown.P99:F0} ms (p99)");
        Percentiles receipts = Percentiles.Of(_target.Receipts);
        Console.WriteLine(
            $"receipt after {receipts.P50:F1} ms (p50), {receipts.P99:F0} ms (p99) of {_target.Receipts.Count}");
        if (_gaps.Faults() is { Length: > 0 } gaps)
        {
            Console.WriteLine($"longest time without a flashblock after each: {string.Join(", ", gaps.Select(gap => $"{gap.TotalMilliseconds:F0}"))} ms");
        }

        if (_failoverGaps.Faults() is { Length: > 0 } promoted)
        {
            string times = string.Join(", ", promoted.Select(gap => $"{gap.TotalMilliseconds:F0}"));
            Console.WriteLine($"longest time without a flashblock after each promotion: {times} ms");
        }

        int late = _gaps.Faults().Count(gap => gap > SiloGoal) + _failoverGaps.Faults().Count(gap => gap > FailoverGoal);
        Console.WriteLine($"{late} gaps above their goal: {SiloGoal.Seconds} s for a silo, {FailoverGoal.Seconds} s after a promotion");
        int unseen = _accepted.Keys.Count(hash => !_shown.ContainsKey(hash));
        Console.WriteLine($"{unseen} of {_accepted.Count} were in no flashblock of the stream");
        foreach ((string refusal, int count) in _target.Refusals)
        {
            Console.WriteLine($"refused {count} times: {refusal}");
        }

        foreach (string pair in _doubles)
        {
            Console.WriteLine($"signed twice: {pair}");
        }

        // Where no database is, no checkpoint lands: slots whose time for it runs out are given up, and each promise of theirs is reported. Otherwise none may be broken.
        // Another release may vote by other rules, and keeps only what is locked.
        int excess = options.Outage is not null || options.Restores ? _target.Failed
            : options.NextProgram is null ? moved.Count + broken.Count
            : broken.Values.Count(static wasLocked => wasLocked);
        int wrong = lost + silent.Count + _doubles.Count + twice + evidence + excess;
        return wrong == 0 && !_shown.IsEmpty && (late == 0 || !options.HasGoals) ? 0 : 1;
    }

    /// <summary>An upgrade takes one stop, so its time without flashblocks has no goal.</summary>
    private async Task UpgradeAsync(CancellationToken cancellationToken)
    {
        int before = await FormatAsync(0, cancellationToken);
        await _processes!.UpgradeAsync(cancellationToken);
        int shown = _shown.Count;
        await UntilAsync(() => AreReadyAsync(cancellationToken), "all silos are ready", cancellationToken);
        await UntilAsync(() => Task.FromResult(_shown.Count > shown), "the chain goes on", cancellationToken);
        Console.WriteLine($"upgraded from format {before} to {await FormatAsync(0, cancellationToken)}");
    }

    /// <summary>The primary stands still with its connections open, and its standby is promoted.</summary>
    private async Task FailOverAsync(int number, CancellationToken cancellationToken)
    {
        Console.WriteLine($"{DateTimeOffset.UtcNow:HH:mm:ss.fff} Failover {number}: {Present()}");
        await database!.FailOverAsync(cancellationToken);
        _failoverGaps.BeginFaultAnew();
        Console.WriteLine($"{DateTimeOffset.UtcNow:HH:mm:ss.fff} the standby is promoted");
        int before = _signed.Count;
        await Task.Delay(FailoverGoal, cancellationToken);
        await UntilAsync(() => Task.FromResult(_signed.Count > before), "a flashblock is shown", cancellationToken);
        await database.MendAsync(cancellationToken);
        await UntilAsync(() => AreReadyAsync(cancellationToken), "all silos are ready", cancellationToken);
        await Task.Delay(options.Every, cancellationToken);
        (TimeSpan longest, DateTimeOffset from) = _failoverGaps.EndFault();
        Console.WriteLine($"longest time without a flashblock: {longest.TotalMilliseconds:F0} ms, from {from:HH:mm:ss.fff}");
    }

    /// <summary>A copy that is some seconds old takes the primary's place. Health has to name that.</summary>
    private async Task RestoreAsync(CancellationToken cancellationToken)
    {
        await database!.RestoreAsync(TimeSpan.FromSeconds(5), cancellationToken);
        Console.WriteLine($"{DateTimeOffset.UtcNow:HH:mm:ss.fff} the database is 5 s back: {Present()}");
        string health = "";
        await UntilAsync(
            async () => (health = await HealthAsync(cancellationToken)).Contains("restored", StringComparison.Ordinal),
            "health names the restore",
            cancellationToken,
            TimeSpan.FromSeconds(30));
        Console.WriteLine(health);
        int before = _signed.Count;
        await UntilAsync(() => Task.FromResult(_signed.Count > before), "a flashblock is shown", cancellationToken);
        Console.WriteLine($"{DateTimeOffset.UtcNow:HH:mm:ss.fff} the validators sign again");
        await Task.Delay(options.Every, cancellationToken);
    }

    private void EndFault()
    {
        (TimeSpan longest, DateTimeOffset from) = _gaps.EndFault();
        Console.WriteLine($"longest time without a flashblock: {longest.TotalMilliseconds:F0} ms, from {from:HH:mm:ss.fff}");
    }

    public void Sending(in Hash256 transaction) => _accepted[transaction.ToString()] = DateTimeOffset.UtcNow;

    /// <summary>One that was not accepted counts as such, but if it was shown, it must stay.</summary>
    public void Answered(in Hash256 transaction, Submission submission)
    {
        if (submission is not Submission.Accepted)
        {
            _accepted.TryRemove(transaction.ToString(), out _);
        }
    }

    public void Dispose()
    {
        _processes?.Dispose();
        _http.Dispose();
        _target.Dispose();
    }

    private async Task<bool> AreReadyAsync(CancellationToken cancellationToken)
    {
        for (int silo = 1; silo <= options.Silos; silo++)
        {
            if (!(await _http.GetAsync($"http://127.0.0.1:{options.Port + silo}/health/ready", cancellationToken)).IsSuccessStatusCode)
            {
                return false;
            }
        }

        return true;
    }

    private Task<int> CountValidatorsAsync(int silo, CancellationToken cancellationToken) =>
        GaugeAsync(silo, "preconf_validators_awake", cancellationToken);

    private Task<int> FormatAsync(int process, CancellationToken cancellationToken) =>
        GaugeAsync(process, "preconf_cluster_format", cancellationToken);

    private async Task<int> GaugeAsync(int process, string name, CancellationToken cancellationToken)
    {
        string metrics = await _http.GetStringAsync($"http://127.0.0.1:{options.Port + process}/metrics", cancellationToken);
        string line = metrics.Split('\n').First(line => line.StartsWith(name, StringComparison.Ordinal));
        return int.Parse(line[(line.LastIndexOf('}') + 1)..].Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private static async Task UntilAsync(Func<Task<bool>> condition, string what, CancellationToken cancellationToken, TimeSpan? patience = null)
    {
        long begin = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                if (await condition())
                {
                    return;
                }
            }
            catch (HttpRequestException)
            {
                // Not yet.
            }

            if (Stopwatch.GetElapsedTime(begin) > (patience ?? Patience))
            {
                throw new TimeoutException($"Timed out waiting until {what}.");
            }

            await Task.Delay(500, cancellationToken);
        }
    }

    private async Task<JsonNode?> AskAsync(string method, JsonArray parameters, CancellationToken cancellationToken)
    {
        using HttpResponseMessage response = await _http.PostAsJsonAsync(
            $"{Gateway}/rpc", new JsonObject { ["jsonrpc"] = "2.0", ["id"] = 1, ["method"] = method, ["params"] = parameters }, cancellationToken);
        return (await response.Content.ReadFromJsonAsync<JsonNode>(cancellationToken))?["result"];
    }

    /// <summary>A new silo and a new gateway come when the chain has some history, and say when they have caught up.</summary>
    private async Task JoinAsync(int checkpoint, CancellationToken cancellationToken)
    {
        await UntilAsync(async () => await NewestCheckpointAsync(cancellationToken) >= checkpoint, $"checkpoint {checkpoint} is on L1", cancellationToken, TimeSpan.FromHours(3));
        foreach ((int number, string what) in new[] { (_processes!.NewSilo, "silo"), (_processes.NewGateway, "gateway") })
        {
            long begin = Stopwatch.GetTimestamp();
            _processes.Start(number);
            await UntilAsync(async () => (await _http.GetAsync($"http://127.0.0.1:{options.Port + number}/health/ready", cancellationToken)).IsSuccessStatusCode, $"the new {what} is ready", cancellationToken);
            Console.WriteLine($"a new {what} is ready after {Stopwatch.GetElapsedTime(begin).TotalSeconds:F0} s, at {await NewestCheckpointAsync(cancellationToken)} checkpoints");
        }
    }

    private async Task<int> NewestCheckpointAsync(CancellationToken cancellationToken)
    {
        JsonNode? page = await _http.GetFromJsonAsync<JsonNode>($"{Gateway}/api/v1/checkpoints", cancellationToken);
        return page!["items"]!.AsArray().Max(item => item!["number"]?.GetValue<int>()) ?? 0;
    }

    /// <summary>Takes the database away for a while and tells what users and operators see of it.</summary>
    private async Task SufferAsync(DatabaseOutage outage, CancellationToken cancellationToken)
    {
        await ShellAsync(outage.Stop, cancellationToken);
        long begin = Stopwatch.GetTimestamp();
        Console.WriteLine($"the database is down: {Present()}");
        while (Stopwatch.GetElapsedTime(begin) < outage.Duration)
        {
            await Task.Delay(TimeSpan.FromSeconds(5), cancellationToken);
            Console.WriteLine($"down for {Stopwatch.GetElapsedTime(begin).TotalSeconds:F0} s: {Present()}; {await HealthAsync(cancellationToken)}");
        }

        int before = _signed.Count;
        await ShellAsync(outage.Start, cancellationToken);
        begin = Stopwatch.GetTimestamp();
        Console.WriteLine($"the database is up: {Present()}");
        await UntilAsync(() => Task.FromResult(_signed.Count > before), "a flashblock is shown after the database came back", cancellationToken);
        Console.WriteLine($"the first flashblock {Stopwatch.GetElapsedTime(begin).TotalSeconds:F1} s after the database came back");
        await UntilAsync(async () => (await _http.GetAsync($"{Gateway}/health/ready", cancellationToken)).IsSuccessStatusCode, "the gateway is ready again", cancellationToken);
        Console.WriteLine($"the gateway is ready {Stopwatch.GetElapsedTime(begin).TotalSeconds:F1} s after the database came back");
    }

    private string Present() => $"{_accepted.Count} accepted, {_shown.Count} shown in {_signed.Count} flashblocks, {_target.Refusals.Values.Sum()} refused, {_target.Failed} requests failed";

    private async Task<string> HealthAsync(CancellationToken cancellationToken)
    {
        using HttpResponseMessage response = await _http.GetAsync($"{Gateway}/health/ready", cancellationToken);
        return $"/health/ready {(int)response.StatusCode}: {await response.Content.ReadAsStringAsync(cancellationToken)}";
    }

    private static async Task ShellAsync(string command, CancellationToken cancellationToken)
    {
        using Process process = Process.Start(new ProcessStartInfo("/bin/sh") { ArgumentList = { "-c", command }, RedirectStandardOutput = true })!;

        // A server that the command starts keeps the pipe: what it says is not waited for.
        await process.WaitForExitAsync(cancellationToken);
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"'{command}' ended with {process.ExitCode}.");
        }
    }

    /// <summary>Each flashblock as the gateway shows it. The merged stream would add its 200 ms to every gap.</summary>
    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[4 << 20];
        while (!cancellationToken.IsCancellationRequested)
        {
            using ClientWebSocket socket = new();
            try
            {
                await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{options.Port}/flashblocks?frames=text&merge=false"), cancellationToken);
                while (true)
                {
                    int length = 0;
                    ValueWebSocketReceiveResult part;
                    do
                    {
                        part = await socket.ReceiveAsync(buffer.AsMemory(length), cancellationToken);
                        length += part.Count;
                    }
                    while (!part.EndOfMessage);
                    if (part.MessageType == WebSocketMessageType.Close)
                    {
                        break;
                    }

                    Take(JsonNode.Parse(Encoding.UTF8.GetString(buffer, 0, length))!, DateTimeOffset.UtcNow);
                }
            }
            catch (WebSocketException)
            {
                await Task.Delay(100, cancellationToken);
            }
        }
    }

    private void Take(JsonNode frame, DateTimeOffset at)
    {
        _gaps.Seen();
        _failoverGaps.Seen();
        string position = $"{frame["slot"]}/{frame["chunk"]}/{frame["index"]}";
        string signature = frame["signature"]!.ToString();
        if (_signed.GetOrAdd(position, signature) is { } known && known != signature)
        {
            _doubles.Add($"{position}: {known} and {signature}");
        }

        ulong block = frame["metadata"]!["block_number"]!.GetValue<ulong>();
        foreach (JsonNode? raw in frame["diff"]!["transactions"]!.AsArray())
        {
            string hash = Keccak256.Hash(Hex.Decode(raw!.GetValue<string>())).ToString();

            // What counts is where it was shown first.
            if (_shown.TryAdd(hash, block) && _accepted.TryGetValue(hash, out DateTimeOffset sent))
            {
                _latencies.Add((at - sent).TotalMilliseconds);
            }
        }
    }

    /// <summary>Waits until whatever was accepted or shown is on L1.</summary>
    private async Task<(int Lost, List<string> Moved)> SettleAsync(ChainWalk chain, CancellationToken cancellationToken)
    {
        List<string> open = [.. _accepted.Keys.Union(_shown.Keys)];
        long begin = Stopwatch.GetTimestamp();
        for (int round = 1; Stopwatch.GetElapsedTime(begin) < Patience; round++)
        {
            // The last reading comes after the last look, so that what was found early is known to be there still.
            if (await chain.TryAdvanceAsync(cancellationToken) && open.TrueForAll(hash => chain.TryFind(hash, out _)) && await chain.TryAdvanceAsync(cancellationToken))
            {
                break;
            }

            if (round % 5 == 0)
            {
                Console.WriteLine($"{open.Count(hash => !chain.TryFind(hash, out _))} of {open.Count} are not on L1 yet, whose newest block is {chain.Number}");
            }

            await Task.Delay(2_000, cancellationToken);
        }

        int lost = 0;
        List<string> moved = [];
        foreach (string hash in open)
        {
            bool isShown = _shown.TryGetValue(hash, out ulong shown);
            if (!chain.TryFind(hash, out ulong block))
            {
                if (lost++ < 5)
                {
                    Console.WriteLine($"not on L1: {hash}, {(isShown ? $"shown in block {shown}" : "never shown")}");
                }
            }
            else if (isShown && shown != block)
            {
                moved.Add(hash);
            }
        }

        return (lost, moved);
    }

    private async Task<(int Duties, int Twice)> AuditAsync(RollupDeployment deployment, CancellationToken cancellationToken)
    {
        int duties = 0;
        int twice = 0;
        foreach (Address validator in deployment.Genesis.Validators)
        {
            using HttpRequestMessage request = new(HttpMethod.Get, $"{Gateway}/operator/v1/validators/{validator}/ledger");
            request.Headers.Authorization = new("Bearer", _operatorKey);
            using HttpResponseMessage response = await _http.SendAsync(request, cancellationToken);
            if (SigningInterchange.Read(await response.Content.ReadAsByteArrayAsync(cancellationToken)) is not InterchangeReading.Ok { History: var history })
            {
                throw new InvalidDataException($"The signing history of {validator} could not be read: {(int)response.StatusCode}.");
            }

            duties += history.Validators.Sum(one => one.Signed.Length);
            // A position that a later one of its series rules out has no root either.
            twice += history.Validators.Sum(one => one.Signed.Count(signed => signed.SigningRoot is null && !signed.Duty.Attestation.IsPrefix() && signed.Duty is not ({ Kind: MessageKind.Flashblock or MessageKind.FlashblockAttestation } or { Attestation: AttestationKind.Stored or AttestationKind.Ordered or AttestationKind.Listed })));
        }

        return (duties, twice);
    }

    /// <summary>Transactions whose promises were reported as broken.</summary>
    /// <returns>Whether each transaction has ever lost <c>locked</c> or a higher status.</returns>
    private async Task<Dictionary<string, bool>> BrokenAsync(CancellationToken cancellationToken)
    {
        Dictionary<string, bool> broken = new(StringComparer.Ordinal);
        string? before = "";
        while (before is not null)
        {
            JsonNode? page = await _http.GetFromJsonAsync<JsonNode>($"{Gateway}/api/v1/broken-promises?limit=200{(before.Length > 0 ? $"&before={before}" : "")}", cancellationToken);
            foreach (JsonNode? item in page!["items"]!.AsArray())
            {
                string transaction = $"{item!["transaction"]}";
                if (broken.TryAdd(transaction, false) && broken.Count <= 3)
                {
                    Console.WriteLine($"broken: {item.ToJsonString()}");
                }

                broken[transaction] |= $"{item["lost"]}" is not ("preconfirmed" or "proposed" or "attested");
            }

            before = page["next"]?.GetValue<string>();
        }

        return broken;
    }

    private async Task<int> CountAsync(string path, CancellationToken cancellationToken)
    {
        JsonNode? page = await _http.GetFromJsonAsync<JsonNode>($"{Gateway}{path}", cancellationToken);
        JsonArray items = page!["items"]!.AsArray();
        foreach (JsonNode? item in items.Take(3))
        {
            Console.WriteLine($"{path}: {item!.ToJsonString()[..Math.Min(400, item.ToJsonString().Length)]}");
        }

        return items.Count;
    }
}
