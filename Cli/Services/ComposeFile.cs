using System.Text.Encodings.Web;
using System.Text.Json;

namespace Cloud.Cli.Services;

/// <summary>One container for each service, with only that service's files, under the paths of the machine.</summary>
internal sealed class ComposeFile : Supervisor
{
    private static readonly JsonSerializerOptions Readable =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    protected override string Escaped => "\\\"$";

    protected override IEnumerable<(string Name, string Text)> FilesOf(ServiceSet set)
    {
        string user = $"{OwnId("Uid:")}:{OwnId("Gid:")}";
        string compose = $"""
            {Notice}
            # The containers share the machine's network, so that all but the proxy listen on its loopback only.
            name: {Quote($"preconf-{set.Name}")}
            services:
            {string.Join('\n', set.Services.Select(service => ContainerOf(set, service, user)))}
            """;
        string script = $"""
            #!/bin/sh
            {Notice}
            exec docker compose --file "$(dirname "$0")/compose.yaml" up --detach --remove-orphans

            """;
        return [("compose.yaml", compose), (StartScript, script)];
    }

    private static string ContainerOf(ServiceSet set, Service service, string user)
    {
        IEnumerable<string> mounts =
            service.Writes.Select(path => Mount(path, "false")).Concat(service.Reads.Select(one => Mount(one, "true")));
        return $"""
              {Quote(service.Name)}:
                image: {service.Program.Image}
                pull_policy: {(service.Program.IsOwn ? "never" : "missing")}
                profiles: [{(service.IsHeldBack ? "standby" : "")}]
                entrypoint: [{string.Join(", ", service.Program.Entrypoint.Select(Quote))}]
                command: [{string.Join(", ", service.Arguments.Select(Quote))}]
                working_dir: {Quote(service.Folder)}
                env_file: [{Quote(set.VariablesFileOf(service))}]
                user: "{user}"
                network_mode: host
                init: true
                restart: always
                stop_grace_period: 60s
                volumes:
            {string.Join('\n', mounts)}

            """;

        static string Mount(string path, string isReadOnly) =>
            $"      - {{type: bind, source: {Quote(path)}, target: {Quote(path)}, read_only: {isReadOnly}}}";
    }

    /// <summary>A string of JSON is one of YAML. Compose would take a dollar sign for a variable.</summary>
    private static string Quote(string text) => JsonSerializer.Serialize(text, Readable)
        .Replace("$", "$$", StringComparison.Ordinal);

    /// <summary>Only the owner of the keys may read them, so the containers run as that user.</summary>
    private static string OwnId(string label) => File.ReadLines("/proc/self/status")
        .First(line => line.StartsWith(label, StringComparison.Ordinal)).Split('\t')[2];
}
