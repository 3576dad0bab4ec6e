using Microsoft.AspNetCore.Builder;

namespace Cloud.Gateway.Http;

/// <summary>What every web server of the product begins with.</summary>
public static class WebHosts
{
    /// <summary>
    /// A builder whose settings are read once. Otherwise it watches every folder below the working one for <c>appsettings.json</c>: the whole machine where a service starts in the root,
    /// with a thread that wakes for each write to a journal, and with one of the 128 watchers that Linux gives a user.
    /// </summary>
    /// <returns>The builder.</returns>
    public static WebApplicationBuilder CreateBuilder() => WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
}
