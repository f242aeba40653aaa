using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Completion;

/// <summary><c>barnabas completion</c>: prints the script that lets a shell complete the tools' command lines. Kafka has no counterpart.</summary>
internal sealed class CompletionTool : Tool
{
    private static readonly string[] WithoutScript =
    [
        "produce", "consume", "profile", "top", "why", "balance", "drain", "can-stop", "redrive", "schemas", "undo", "revert", "rules",
        "apply", "export", "usage", "jobs", "completion",
    ];

    internal override string Name => "completion";

    internal override string Summary =>
        "Prints a shell completion script for barnabas and kafka-*.sh: commands, flags, topics, groups and profiles.\n" +
        "To install it: in ~/.bashrc, source <(barnabas completion bash); in ~/.zshrc, source <(barnabas completion zsh); for fish, barnabas completion fish > ~/.config/fish/completions/barnabas.fish.";

    internal override string[] Examples => ["bash", "zsh", "fish"];

    internal override IEnumerable<Option> Options => [Names, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Shell];

    private Argument<string?> Shell { get; } = ShellArgument();

    private Connection Connection { get; } = Connection.ForReading();

    private Option<string?> Names { get; } = Flags.Text("--names", "kind", "For the script: prints the names of the kind topic, group, profile or settings.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        if (run.Get(Names) is { } kind)
        {
            run.Out.WriteLines(await NameSource.FindAsync(run, Connection, kind));
            return 0;
        }

        string shell = run.Parsed.GetValue(Shell) ?? throw new UsageException("Specify a shell: bash, zsh or fish.");
        if (!CompletionScript.Shells.Contains(shell))
        {
            throw new UsageException($"'{shell}' is not a supported shell: use bash, zsh or fish.");
        }

        CommandWords[] commands = [.. CommandWords.Of(CommandCatalog.Root(run.Context))];
        string script = CompletionScript.Text(shell, commands, [.. CommandCatalog.All().Select(static tool => tool.Name).Except(WithoutScript)]);
        run.Out.WriteDocument(script.TrimEnd('\n'));
        return 0;
    }

    private static Argument<string?> ShellArgument()
    {
        var shell = new Argument<string?>("shell") { Description = "bash, zsh or fish.", Arity = ArgumentArity.ZeroOrOne };
        shell.CompletionSources.Add(CompletionScript.Shells);
        return shell;
    }
}
