using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Extensions.FileProviders;

namespace Cloud.Gateway.Status;

/// <summary>Serves the dashboard: its files, and its page for every path of its own where a browser asks.</summary>
public static partial class DashboardFiles
{
    private const string ContentPolicy = "default-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";
    private const string Forever = "public, max-age=31536000, immutable";
    private const string PrefixHeader = "X-Forwarded-Prefix";
    private const string Probes = "/health/";
    private static readonly string[] Ours = ["/api", "/metrics", "/rpc", "/ws", "/flashblocks", "/operator", "/peer"];

    /// <summary>Maps the files.</summary>
    /// <param name="application">The host.</param>
    /// <param name="folder">The dashboard's build; empty for none.</param>
    internal static void Map(WebApplication application, string folder) =>
        Map(application, folder, "index.html", hasPaths: true);

    /// <summary>Maps the files for a process that hosts several rollups: its root is the console.</summary>
    /// <param name="application">The host.</param>
    /// <param name="folder">The dashboard's build; empty for none.</param>
    public static void MapConsole(WebApplication application, string folder)
    {
        ArgumentNullException.ThrowIfNull(folder);
        Map(application, folder, "console.html", hasPaths: false);
    }

    private static void Map(WebApplication application, string folder, string pageFile, bool hasPaths)
    {
        if (folder.Length == 0)
        {
            return;
        }

        PhysicalFileProvider files = new(Path.GetFullPath(folder));
        FileExtensionContentTypeProvider types = new();
        application.Use(async (context, next) =>
        {
            string path = context.Request.Path.Value ?? "/";
            bool isRead = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
            if (!isRead || context.WebSockets.IsWebSocketRequest || path.StartsWith(Probes, StringComparison.Ordinal)
                || Array.Exists(Ours, ours => path.Equals(ours, StringComparison.Ordinal) || path.StartsWith(ours + "/", StringComparison.Ordinal)))
            {
                await next(context).ConfigureAwait(false);
                return;
            }

            // Who asks for a page gets it under every path of the dashboard; a probe or a script gets the truth: a health check, or that there is nothing.
            bool isPage = !Path.HasExtension(path);
            string accepted = context.Request.Headers.Accept.ToString();
            bool wantsHtml = accepted.Contains("text/html", StringComparison.OrdinalIgnoreCase);
            if (isPage && path != "/" && !(hasPaths && wantsHtml))
            {
                await next(context).ConfigureAwait(false);
                return;
            }

            IFileInfo file = files.GetFileInfo(isPage ? pageFile : path);
            if (!file.Exists || file.IsDirectory)
            {
                await next(context).ConfigureAwait(false);
                return;
            }

            HttpResponse response = context.Response;
            response.ContentType = isPage ? "text/html; charset=utf-8" : types.TryGetContentType(path, out string? type) ? type : "application/octet-stream";
            byte[]? page = isPage ? await ReadPageAsync(file, context).ConfigureAwait(false) : null;
            response.ContentLength = page?.Length ?? file.Length;
            response.Headers.CacheControl = path.StartsWith("/assets/", StringComparison.Ordinal) ? Forever : "no-cache";
            response.Headers.ContentSecurityPolicy = ContentPolicy;
            response.Headers.XContentTypeOptions = "nosniff";
            response.Headers["Referrer-Policy"] = "no-referrer";
            if (!HttpMethods.IsHead(context.Request.Method))
            {
                await (page is null ? response.SendFileAsync(file, context.RequestAborted) : response.Body.WriteAsync(page, context.RequestAborted).AsTask()).ConfigureAwait(false);
            }
        });
    }

    /// <summary>The page, with its files under the path at which a proxy serves this gateway. Its script finds the path in its own address.</summary>
    private static async Task<byte[]> ReadPageAsync(IFileInfo file, HttpContext context)
    {
        context.Response.Headers.Append("Vary", PrefixHeader);
        string prefix = context.Request.Headers[PrefixHeader].ToString().TrimEnd('/');
        string page = await File.ReadAllTextAsync(file.PhysicalPath!, context.RequestAborted).ConfigureAwait(false);
        return Encoding.UTF8.GetBytes(PlainPath().IsMatch(prefix) ? page.Replace("=\"/", $"=\"{prefix}/", StringComparison.Ordinal) : page);
    }

    // Anybody can send the header: it may name neither markup nor another host.
    [GeneratedRegex(@"^(/(?!\.\.?(/|\z))[A-Za-z0-9_.~-]+)+\z")]
    private static partial Regex PlainPath();
}
