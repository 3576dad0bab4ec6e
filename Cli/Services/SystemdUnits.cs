namespace Cloud.Cli.Services;

/// <summary>One unit for each service. They run as the user who owns the keys.</summary>
internal sealed class SystemdUnits : Supervisor
{
    protected override IEnumerable<(string Name, string Text)> FilesOf(ServiceSet set)
    {
        string all = string.Join(' ', set.Services.Select(service => Word(NameOf(set, service))));
        string started = string.Join(
            ' ', set.Services.Where(static one => !one.IsHeldBack).Select(service => Word(NameOf(set, service))));

        // Copies, since systemd must not read its units from a folder that a user can change.
        string script = $"""
            #!/bin/sh
            {Notice}
            set -eu
            [ "$(id -u)" = 0 ] || exec sudo "$0"
            cd "$(dirname "$0")"
            install -m 644 {all} /etc/systemd/system/
            systemctl daemon-reload
            systemctl enable {started}
            systemctl restart {started}

            """;
        return [(StartScript, script), .. set.Services.Select(service => (NameOf(set, service), UnitOf(set, service)))];
    }

    private static string NameOf(ServiceSet set, Service service) => $"preconf-{set.Name}-{service.Name}.service";

    private static string UnitOf(ServiceSet set, Service service)
    {
        // The launcher of a .NET tool finds its runtime by one, and that of preconf-prover finds Node.js by the other.
        IEnumerable<string> search = ((string[])["DOTNET_ROOT", "PATH"])
            .Where(static name => Environment.GetEnvironmentVariable(name) is not null)
            .Select(static name => $"{name}={Environment.GetEnvironmentVariable(name)}");

        // A service need not read its own variables either, since systemd does that.
        IEnumerable<string> hidden = set.Secrets.Concat(set.Services.Select(set.VariablesFileOf))
            .Except([.. service.Writes, .. service.Reads]).Select(static path => $"-{path}");
        IEnumerable<string> arguments =
            service.Arguments.Select(static one => one.Replace("$", "$$", StringComparison.Ordinal));
        string ports = service.Program == ServiceProgram.Proxy ? "CAP_NET_BIND_SERVICE" : "";
        return $"""
            {Notice}
            [Unit]
            Description={Plain($"Preconf Cloud, {service.Name} of {set.Name}")}
            After=network-online.target
            Wants=network-online.target
            RequiresMountsFor={List(service.Writes)}
            # It fails while L1 or the archive is away, and must come back by itself.
            StartLimitIntervalSec=0

            [Service]
            Type=exec
            User={Plain(Environment.UserName)}
            WorkingDirectory={Plain(service.Folder)}
            Environment={List(search)}
            EnvironmentFile={Plain(set.VariablesFileOf(service))}
            ExecStart={List([service.Program.Locate(), .. arguments])}
            Restart=always
            RestartSec=2
            TimeoutStopSec=60
            LimitNOFILE=65536

            ReadWritePaths={List(service.Writes)}
            InaccessiblePaths={List(hidden)}
            # All units have one user. This keeps them out of each other's /proc, but would deny the proxy its ports.
            PrivateUsers={(ports.Length == 0 ? "true" : "false")}
            AmbientCapabilities={ports}
            CapabilityBoundingSet={ports}
            NoNewPrivileges=true
            ProtectSystem=strict
            ProtectHome=read-only
            PrivateTmp=true
            PrivateDevices=true
            ProtectKernelTunables=true
            ProtectKernelModules=true
            ProtectControlGroups=true
            RestrictSUIDSGID=true
            LockPersonality=true
            UMask=0077

            [Install]
            WantedBy=multi-user.target

            """;
    }

    /// <summary>A percent sign would begin a specifier.</summary>
    private static string Plain(string text) => text.Replace("%", "%%", StringComparison.Ordinal);

    private static string List(IEnumerable<string> words) =>
        string.Join(' ', words.Select(static word => $"\"{Escape(Plain(word), "\\\"")}\""));
}
