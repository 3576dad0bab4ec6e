using Cloud.Cli.Sites;

namespace Cloud.Cli.Services;

/// <summary>Runs the services in a terminal and restarts none, for a rehearsal.</summary>
internal sealed class ShellScript : Supervisor
{
    /// <summary>Writes a party's description and its one command, which works wherever the folder is.</summary>
    public static void WriteFor(Party party)
    {
        Service service = ServiceSet.ProverOf(party);
        party.Save();
        Site.Write(
            Path.Combine(party.Folder, StartScript),
            $$"""
            #!/bin/sh
            # Runs the {{party.Role}} {{party.Address}} with {{Site.KeyName}} and {{Site.PasswordName}}.
            # It passes further arguments on. For a supervisor, run cloud services in this folder.
            set -eu
            cd "$(dirname "$0")"
            : "${PRECONF_L1:?set it to the URL of your own L1 node}"
            : "${PRECONF_L1_BEACON:?set it to the URL of your own beacon node}"
            exec {{service.Program.Names[0]}} {{string.Join(' ', service.Arguments.Select(Word))}} "$@"

            """,
            isScript: true);
    }

    protected override IEnumerable<(string Name, string Text)> FilesOf(ServiceSet set)
    {
        IEnumerable<string> starts =
            from service in set.Services
            where !service.IsHeldBack
            let words = (string[])[service.Name, service.Folder, service.Program.Locate(), .. service.Arguments]
            select $"start {string.Join(' ', words.Select(Word))}";
        string script = $$"""
            #!/usr/bin/env bash
            {{Notice}}
            services=$(cd "$(dirname "$0")" && pwd)
            names=()

            # The services get their settings from their files, and no secret of this terminal.
            unset "${!PRECONF_@}"

            # start NAME FOLDER COMMAND...
            start() {
              # shellcheck disable=SC1090
              (set -a && . "$services/$1.env" && cd "$2" && exec "${@:3}") </dev/null >>"$services/$1.log" 2>&1 &
              names[$!]=$1
            }

            trap 'kill "${!names[@]}" 2>/dev/null; wait; exit 0' INT TERM HUP
            {{string.Join('\n', starts)}}
            echo "started ${names[*]}; their logs are in $services. Ctrl-C or kill $$ stops them."
            while wait -n -p ended; [ -n "${ended:-}" ]; do
              echo "${names[ended]} has ended; see $services/${names[ended]}.log" >&2
              unset 'names[ended]'
            done
            exit 1

            """;
        return [(StartScript, script)];
    }
}
