using System.Text;

namespace Barnabas.Cli.Completion;

/// <summary>
/// Writes the script with which a shell completes the command lines of <c>barnabas</c> and of the <c>kafka-*.sh</c> wrappers. It contains all the
/// words, so that only the names of topics, groups, profiles and settings cost a process. Stateless.
/// </summary>
internal static class CompletionScript
{
    public static readonly string[] Shells = ["bash", "zsh", "fish"];

    /// <param name="shell">One of <see cref="Shells"/>.</param>
    /// <param name="commands">All commands, root first.</param>
    /// <param name="tools">The tools that have a <c>kafka-*.sh</c>.</param>
    public static string Text(string shell, IReadOnlyList<CommandWords> commands, IReadOnlyList<string> tools) => shell switch
    {
        "bash" => Table(commands) + Lookup + Bash + $"complete -o default -F _barnabas barnabas {Names(tools)}\n",
        "zsh" => $"#compdef barnabas {Names(tools)}\n" + Table(commands) + Lookup + Zsh + $"compdef _barnabas barnabas {Names(tools)}\n",
        _ => Fish(commands, tools),
    };

    /// <summary>Takes a kind and the words so far, and asks the cluster that they name. It works in bash and zsh.</summary>
    private const string Lookup = """
        _barnabas_names() {
            local kind=$1 program=${2/#\~/$HOME}
            local -a cluster
            case $program in *kafka-*.sh) program=${program%kafka-*}barnabas ;; esac
            while (($# > 1)); do
                case $1 in --profile | --bootstrap-server | --command-config) cluster+=("$1" "$2") ;; esac
                shift
            done
            "$program" completion --names "$kind" "${cluster[@]}" 2>/dev/null
        }

        """;

    private const string FishLookup = """
        function __barnabas_names
            set -l words (commandline -opc)
            set -l cluster
            for i in (seq 2 (count $words))
                set -l flag $words[(math $i - 1)]
                contains -- $flag --profile --bootstrap-server --command-config; and set -a cluster $flag $words[$i]
            end
            set -l kind $argv[-1]
            test $words[-1] = $argv[1]; and set kind $argv[2]
            command -q $words[1]; and command $words[1] completion --names $kind $cluster 2>/dev/null
        end

        """;

    private const string Bash = """
        _barnabas() {
            local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD-1]} at= i word
            local commands switches values files forms names
            case ${COMP_WORDS[0]##*/} in kafka-*.sh) at=${COMP_WORDS[0]##*/kafka-}; at=${at#kafka-}; at=${at%.sh} ;; esac
            _barnabas_table "$at"
            for ((i = 1; i < COMP_CWORD; i++)); do
                word=${COMP_WORDS[i]}
                if [[ " $commands " == *" $word "* ]]; then
                    at="${at:+$at }$word"
                    _barnabas_table "$at"
                fi
            done
            COMPREPLY=()
            # --flag=value is three words.
            if [[ $current == = ]]; then current=; elif [[ $previous == = ]]; then previous=${COMP_WORDS[COMP_CWORD-2]}; fi
            for word in $forms; do
                if [[ $previous == "${word%%=*}" ]]; then
                    word=${word#*=}
                    COMPREPLY=($(compgen -W "${word//,/ }" -- "$current"))
                    return
                fi
            done
            # Without words of ours, bash completes the names of files.
            if [[ " $files " == *" $previous "* ]]; then return; fi
            if [[ $previous == --profile ]]; then names=profile; elif [[ " $values " == *" $previous "* ]]; then compopt +o default 2>/dev/null; return; fi
            if [[ -n $names && $current != -* ]]; then
                [[ $previous == "${at##* }" ]] && names=${names%% *}
                # COMP_WORDS has an address in three parts.
                local -a line
                read -ra line <<<"${COMP_LINE:-${COMP_WORDS[*]}}"
                COMPREPLY=($(compgen -W "$(_barnabas_names "${names##* }" "${line[@]}")" -- "$current"))
                compopt +o default 2>/dev/null
                return 0
            fi
            if [[ -n $commands && $current != -* ]]; then
                COMPREPLY=($(compgen -W "$commands" -- "$current"))
                return
            fi
            for word in $forms; do values+=" ${word%%=*}"; done
            COMPREPLY=($(compgen -W "$switches $values $files" -- "$current"))
        }

        """;

    private const string Zsh = """
        _barnabas() {
            local previous=${words[CURRENT-1]} at= i word
            local commands switches values files forms names
            case ${words[1]:t} in kafka-*.sh) at=${${words[1]:t}#kafka-}; at=${at%.sh} ;; esac
            _barnabas_table "$at"
            for ((i = 2; i < CURRENT; i++)); do
                word=${words[i]}
                if [[ " $commands " == *" $word "* ]]; then
                    at="${at:+$at }$word"
                    _barnabas_table "$at"
                fi
            done
            for word in ${=forms}; do
                if [[ $previous == "${word%%=*}" ]]; then
                    compadd -- ${(s:,:)${word#*=}}
                    return
                fi
            done
            if [[ " $files " == *" $previous "* ]]; then _files; return; fi
            if [[ $previous == --profile ]]; then names=profile; elif [[ " $values " == *" $previous "* ]]; then _message 'a value'; return; fi
            if [[ -n $names && ${words[CURRENT]} != -* ]]; then
                [[ $previous == "${at##* }" ]] && names=${names%% *}
                compadd -- $(_barnabas_names "${names##* }" "${words[@]}")
                return
            fi
            if [[ -n $commands && ${words[CURRENT]} != -* ]]; then compadd -- ${=commands}; return; fi
            for word in ${=forms}; do values+=" ${word%%=*}"; done
            compadd -- ${=switches} ${=values} ${=files}
        }

        """;

    private static string Names(IReadOnlyList<string> tools) => string.Join(' ', tools.Select(static tool => $"kafka-{tool}.sh"));

    /// <summary>A function that stores the words that can follow a command in variables. It works in bash and zsh.</summary>
    private static string Table(IReadOnlyList<CommandWords> commands)
    {
        StringBuilder script = new();
        script.Append("_barnabas_table() {\n    commands= switches= values= files= forms= names=\n    case $1 in\n");
        foreach (var command in commands)
        {
            script.Append($"        \"{string.Join(' ', command.Path)}\")\n");
            Append("commands", command.Commands.Select(static one => one.Name));
            Append("switches", command.Flags.Where(static flag => flag.Value == FlagValue.None).Select(static flag => flag.Name));
            Append("values", command.Flags.Where(static flag => flag is { Value: FlagValue.Text, Known: [] }).Select(static flag => flag.Name));
            Append("files", command.Flags.Where(static flag => flag.Value == FlagValue.File).Select(static flag => flag.Name));
            Append("forms", command.Flags.Where(static flag => flag is { Value: FlagValue.Text, Known: not [] }).Select(static flag => $"{flag.Name}={string.Join(',', flag.Known)}"));
            Append("names", command.Names);
            script.Append("            ;;\n");
        }

        return script.Append("    esac\n}\n\n").ToString();

        void Append(string variable, IEnumerable<string> words) => script.Append($"            {variable}='{string.Join(' ', words)}'\n");
    }

    private static string Fish(IReadOnlyList<CommandWords> commands, IReadOnlyList<string> tools)
    {
        StringBuilder script = new(FishLookup);
        foreach (var command in commands)
        {
            string seen = string.Join("; and ", command.Path.Select(static name => $"__fish_seen_subcommand_from {name}"));
            string here = string.Join("; and ", new[] { seen, command.Commands.Length > 0 ? $"not __fish_seen_subcommand_from {string.Join(' ', command.Commands.Select(static one => one.Name))}" : "" }
                .Where(static condition => condition.Length > 0));
            foreach (var (name, description) in command.Commands)
            {
                script.Append($"complete -c barnabas -f -n '{here}' -a {name} -d '{Escape(description)}'\n");
            }

            if (command.Names is not [])
            {
                script.Append($"complete -c barnabas -f -n '{here}' -a '(__barnabas_names {command.Path[^1]} {string.Join(' ', command.Names)})'\n");
            }

            foreach (var flag in command.Flags.Where(static flag => flag.Name.StartsWith("--", StringComparison.Ordinal)))
            {
                string value = flag switch
                {
                    { Value: FlagValue.None } => "-f",
                    { Value: FlagValue.File } => "-r -F",
                    { Name: "--profile" } => "-x -a '(__barnabas_names profile profile)'",
                    { Known: [] } => "-x",
                    _ => $"-x -a '{string.Join(' ', flag.Known)}'",
                };
                script.Append($"complete -c barnabas{(here.Length > 0 ? $" -n '{here}'" : "")} -l {flag.Name[2..]} {value} -d '{Escape(flag.Description)}'\n");
            }
        }

        foreach (string tool in tools)
        {
            script.Append($"complete -c kafka-{tool}.sh -w 'barnabas {tool}'\n");
        }

        return script.ToString();
    }

    private static string Escape(string text) => text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "\\'", StringComparison.Ordinal);
}
