using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Tests.L1;

public sealed class SpareServerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_spare_that_hangs_holds_up_neither_the_caller_nor_another_and_gets_its_calls_in_order()
    {
        TaskCompletionSource slowness = new();
        Server[] servers = [new(Task.CompletedTask), new(slowness.Task), new(Task.CompletedTask)];
        using FailoverJsonRpc rpc = new(servers, 1, TimeSpan.Zero, TimeSpan.Zero, TimeProvider.System);
        await rpc.CallAsync("send", [0], Cancel);

        await rpc.TellOthersAsync("send", [[1], [2]], Cancel);

        Assert.Equal([[0], [1], [1, 2]], servers.Select(static server => server.Got));
        slowness.SetResult();
        await servers[1].GotTwo.Task.WaitAsync(TimeSpan.FromMinutes(1), Cancel);
        Assert.Equal([1, 2], servers[1].Got);
    }

    private sealed class Server(Task answer) : IJsonRpc
    {
        public string Endpoint => "server";

        public List<int> Got { get; } = [];

        public TaskCompletionSource GotTwo { get; } = new();

        public async Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default)
        {
            Got.Add(parameters[0]!.GetValue<int>());
            _ = Got.Count == 2 && GotTwo.TrySetResult();
            await answer;
            return JsonElement.Parse("null");
        }
    }
}
