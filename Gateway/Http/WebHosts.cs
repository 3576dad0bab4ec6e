using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;

namespace Cloud.Gateway.Http;

/// <summary>What every web server of the product begins with.</summary>
public static class WebHosts
{
    /// <summary>
    /// A builder that reads no file of settings. ASP.NET Core would read <c>appsettings.json</c> in the working folder,
    /// which may be another program's, and watch every folder below it.
    /// </summary>
    public static WebApplicationBuilder CreateBuilder()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions
        {
            Args = ["--hostBuilder:reloadConfigOnChange=false"],
            ContentRootPath = AppContext.BaseDirectory,
        });
        IList<IConfigurationSource> sources = builder.Configuration.Sources;
        foreach (FileConfigurationSource file in sources.OfType<FileConfigurationSource>().ToArray())
        {
            sources.Remove(file);
        }

        return builder;
    }
}
