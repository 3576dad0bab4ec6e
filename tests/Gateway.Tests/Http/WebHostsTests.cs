using Cloud.Gateway.Http;
using Microsoft.Extensions.Configuration;

namespace Cloud.Gateway.Tests.Http;

public sealed class WebHostsTests
{
    [Fact]
    public void Files_of_settings_are_read_and_not_watched()
    {
        FileConfigurationSource[] files = [.. WebHosts.CreateBuilder().Configuration.Sources.OfType<FileConfigurationSource>()];
        Assert.NotEmpty(files);
        Assert.All(files, file => Assert.False(file.ReloadOnChange));
    }
}
