using Cloud.Gateway.Http;
using Microsoft.Extensions.Configuration;

namespace Cloud.Gateway.Tests.Http;

public sealed class WebHostsTests
{
    [Fact]
    public void No_file_of_settings_is_read_or_watched() =>
        Assert.Empty(WebHosts.CreateBuilder().Configuration.Sources.OfType<FileConfigurationSource>());
}
