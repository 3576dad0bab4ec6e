using System.Collections;
using System.Text.Json;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Sites;
using static System.FormattableString;

namespace Cloud.Cli.Services;

/// <summary>What one machine runs for a rollup.</summary>
/// <param name="Name">The rollup's.</param>
/// <param name="Folder">Where the files for the supervisor go.</param>
internal sealed record ServiceSet(string Name, string Folder)
{
    /// <summary>The variable with the webhook that gets the alerts. Its URL is usually a secret.</summary>
    public const string AlertsVariable = "PRECONF_ALERTS";

    private const string FolderName = "services";

    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    public List<Service> Services { get; } = [];

    /// <summary>The configuration of those services, by each file's full path.</summary>
    public Dictionary<string, string> Files { get; } = [];

    /// <summary>Files and folders with keys. A service sees none of them but its own.</summary>
    public string[] Secrets { get; private init; } = [];

    /// <summary>The operator's machine: the node, the provers whose keys are here, the proxy and the alerts.</summary>
    /// <param name="site">The operator's folder.</param>
    /// <param name="parties">The provers.</param>
    /// <param name="l1">The variables that name L1.</param>
    /// <param name="alerts">The webhook for alerts; null for none.</param>
    public static ServiceSet Of(Site site, IEnumerable<Party> parties, Dictionary<string, string> l1, Uri? alerts)
    {
        Party[] here = [.. parties.Where(static party => party.HasKey)];
        ServiceSet set = new(site.Name, site.In(FolderName))
        {
            Secrets =
            [
                site.Data, site.Password, site.Backup, site.Settings, Path.GetDirectoryName(site.PayerKey)!,
                .. here.Select(static one => one.Folder),
            ],
        };
        set.AddNode(site, l1);
        set.Services.AddRange(here.Select(party => ProverOf(party with { Gateway = site.LocalUrl }) with
        {
            Variables = l1,
            IsHeldBack = party.Group.IsStandby,
        }));
        if (site.Description.Text("domain") is { } domain)
        {
            set.AddProxy(domain, site.Port);
        }

        if (alerts is not null)
        {
            set.AddAlerts(alerts, site.Port);
        }

        return set;
    }

    /// <summary>A party's machine.</summary>
    public static ServiceSet Of(Party party, Dictionary<string, string> l1) =>
        new(party.RollupName, Path.Combine(party.Folder, FolderName))
        {
            Services = { ProverOf(party) with { Variables = l1 } },
        };

    /// <summary>Its paths are relative, so that the folder can move.</summary>
    public static Service ProverOf(Party party) => new(
        Path.GetFileName(party.Folder),
        party.Group.IsSecond ? ServiceProgram.SecondProver : ServiceProgram.Cli,
        party.Folder,
        [
            .. party.Group.IsSecond ? [] : (string[])["prove"],
            "--rollup", party.Rollup, "--data", "data",
            "--keystore", Site.KeyName, "--password-file", Site.PasswordName,
            .. party.Gateway is { } gateway ? (string[])["--gateway", gateway] : [],
        ]);

    public string VariablesFileOf(Service service) => Path.Combine(Folder, $"{service.Name}.env");

    /// <summary>YAML includes JSON, whose writer knows how to quote.</summary>
    private static string Yaml(object document) => JsonSerializer.Serialize(document, Indented) + "\n";

    private void AddNode(Site site, Dictionary<string, string> l1)
    {
        // The node's settings are the operator's to change, so they are written once.
        string settings = site.Settings;
        if (!File.Exists(settings))
        {
            Files[settings] = Yaml(new { Gateway = new { Keys = new { OperatorKey = Site.NewSecret() } } });
        }

        // A youngest generation of 64 MiB, as in scripts/common.sh.
        Dictionary<string, string> variables = new(l1)
        {
            ["DOTNET_GCgen0size"] = "4000000",
            ["Gateway__Status__Name"] = site.Description.Text("title") ?? site.Name,
        };
        if (site.PublicUrl is not null)
        {
            variables["Gateway__Limits__TrustedProxies"] = "1";
        }

        string archive = site.Archive ?? throw new SettingException(
            "the plan names no archive", $"add blobs to it, or set {SecretUrls.ArchiveVariable}");
        variables[SecretUrls.ArchiveVariable] = archive;
        string? access = archive.Split("://") switch
        {
            [_] => null,
            ["s3", ..] => "AWS_",
            _ => "AZURE_",
        };
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            if (access is not null && $"{variable.Key}".StartsWith(access, StringComparison.Ordinal))
            {
                variables[$"{variable.Key}"] = $"{variable.Value}";
            }
        }

        string[] arguments =
            ["--data", site.Data, "--listen", site.LocalUrl, "--password-file", site.Password, "--config", settings];
        Services.Add(new("node", ServiceProgram.Node, site.Data, arguments)
        {
            Variables = variables,
            Reads = [site.Password, settings],
            Writes = access is null ? [site.Data, archive] : [site.Data],
        });
    }

    /// <summary>Caddy gets and renews the certificate, and sends X-Forwarded-For.</summary>
    private void AddProxy(string domain, long port)
    {
        string folder = Path.Combine(Folder, "proxy");
        string bind = domain.Split(':')[0] == "localhost" ? "\n    bind 127.0.0.1" : "";
        string caddyfile = Invariant($$"""
            {
                admin off
                auto_https disable_redirects
                skip_install_trust
                servers {
                    protocols h1 h2
                }
            }

            {{domain}} {{{bind}}
                respond /metrics* 404
                reverse_proxy 127.0.0.1:{{port}}
            }

            """);

        // Caddy warns of any other indentation than tabs.
        Files[Path.Combine(folder, "Caddyfile")] = caddyfile.Replace("    ", "\t", StringComparison.Ordinal);
        Services.Add(new("proxy", ServiceProgram.Proxy, folder, ["run", "--config", "Caddyfile"])
        {
            Variables = new() { ["XDG_CONFIG_HOME"] = folder, ["XDG_DATA_HOME"] = folder },
        });
    }

    /// <summary>Prometheus judges the node's metrics by the product's rules, and Alertmanager delivers.</summary>
    private void AddAlerts(Uri webhook, long port)
    {
        (string judge, string sender) = (Path.Combine(Folder, "prometheus"), Path.Combine(Folder, "alertmanager"));
        using StreamReader rules = new(typeof(ServiceSet).Assembly.GetManifestResourceStream("alerts.yaml")!);
        Files[Path.Combine(judge, "alerts.yaml")] = rules.ReadToEnd();
        Files[Path.Combine(judge, "prometheus.yaml")] = Yaml(new
        {
            global = new { scrape_interval = "5s", evaluation_interval = "5s", external_labels = new { site = Name } },
            rule_files = (string[])["alerts.yaml"],
            scrape_configs = (object[])[new { job_name = "preconf-cloud", static_configs = Targets(port) }],
            alerting = new { alertmanagers = (object[])[new { static_configs = Targets(port + 2) }] },
        });
        Files[Path.Combine(sender, "alertmanager.yaml")] = Yaml(new
        {
            route = new { receiver = "operator", group_by = (string[])["alertname"], group_wait = "1s" },
            receivers = (object[])
                [new { name = "operator", webhook_configs = (object[])[new { url = webhook.AbsoluteUri }] }],
        });
        Services.Add(new(
            "prometheus",
            ServiceProgram.Prometheus,
            judge,
            ["--config.file=prometheus.yaml", "--storage.tsdb.path=data", $"--web.listen-address={At(port + 1)}"]));
        Services.Add(new(
            "alertmanager",
            ServiceProgram.Alertmanager,
            sender,
            [
                "--config.file=alertmanager.yaml", "--storage.path=data", $"--web.listen-address={At(port + 2)}",

                // Without this it listens for peers on every interface.
                "--cluster.listen-address=",
            ]));

        static string At(long port) => Invariant($"127.0.0.1:{port}");
        static object[] Targets(long port) => [new { targets = (string[])[At(port)] }];
    }
}
