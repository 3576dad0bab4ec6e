namespace Cloud.Harness;

/// <summary>The browser that <c>dashboard/tests/browser/browser.ts</c> starts.</summary>
internal static class Chromium
{
    private static readonly string[] Names =
        ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];

    internal static bool IsInstalled => Environment.GetEnvironmentVariable("CHROMIUM") is not null
        || Array.Exists(Names, static name => File.Exists($"/usr/bin/{name}"));
}
