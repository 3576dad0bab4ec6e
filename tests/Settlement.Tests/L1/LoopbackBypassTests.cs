using System.Net;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Tests.L1;

public sealed class LoopbackBypassTests
{
    [Theory]
    [InlineData("http://127.0.0.1:8545", true)]
    [InlineData("ws://localhost:8546", true)]
    [InlineData("http://[::1]:8545", true)]
    [InlineData("http://excepted.example", true)]
    [InlineData("https://l1.example", false)]
    public void Loopback_and_the_proxys_own_exceptions_are_reached_directly(string url, bool isDirect) => Assert.Equal(
        isDirect, new LoopbackBypass(new WebProxy("http://proxy.example", false, ["excepted"])).IsBypassed(new(url)));
}
