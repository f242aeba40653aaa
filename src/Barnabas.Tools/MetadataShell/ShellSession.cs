using System.Globalization;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.MetadataShell;

/// <summary>Reads the shell's commands and dispatches them. Everything goes to standard output, errors too, as in Apache Kafka. Owned by one run.</summary>
internal sealed class ShellSession(ShellNode root, ToolContext context, CancellationToken cancellation)
{
    private readonly TextWriter _out = context.Out;
    private readonly TreeBrowser _browser = new(root, context.Out, cancellation);
    private readonly List<string> _history = [];
    private bool _isInteractive;
    private bool _hasExited;

    private ShellCommand[] Commands => field ??=
    [
        OnPaths("cat", "Prints files.", 1, _browser.Cat),
        new("cd", "Changes the working directory, by default to the root.", paths => _browser.ChangeDirectory(paths is [var path] ? path : "/"))
        {
            Usage = "[path]", MaxArguments = 1,
        },
        new("exit", "Leaves the shell.", _ => _hasExited = true),
        OnPaths("find", "Prints the paths of everything in and below directories.", 0, _browser.Find),
        new("help", "Lists the commands.", _ => Help()),
        new("history", "Prints the commands so far, or the last ones.", History) { Usage = "[count]", MaxArguments = 1 },
        OnPaths("ls", "Lists directories.", 0, paths => _browser.List(paths, _isInteractive && context.IsTerminal ? context.Size().Width : 0)),
        new("man", "Explains a command.", names => Manual(names[0])) { Usage = "command", MinArguments = 1, MaxArguments = 1 },
        new("pwd", "Prints the working directory.", _ => _out.WriteLine(_browser.WorkingDirectory)),
        OnPaths("tree", "Prints everything in and below directories, with the contents of files.", 1, _browser.Tree),
    ];

    /// <summary>Runs commands from standard input until <c>exit</c> or its end.</summary>
    public async Task InteractAsync()
    {
        _isInteractive = true;
        using var input = new StreamReader(context.Input, leaveOpen: true);
        _out.WriteLines("Loading...", "Starting...", "[ Kafka Metadata Shell ]");
        while (!_hasExited)
        {
            _out.Write(">> ");
            await _out.FlushAsync(cancellation).ConfigureAwait(false);
            // A read from the terminal cannot be cancelled, so Ctrl-C only abandons it.
            if (await Task.Run(input.ReadLine).WaitAsync(cancellation).ConfigureAwait(false) is not { } line)
            {
                return;
            }

            Remember(line);
            RunOnce(ShellWords.Split(line));
        }
    }

    public void RunOnce(string[] words)
    {
        if (words[..(Array.FindLastIndex(words, static word => word.Length > 0) + 1)] is not [var name, .. var arguments])
        {
            return;
        }

        ShellCommand[] available = [.. Commands.Where(command => _isInteractive || command.RunsAlone)];
        if (Array.Find(available, command => command.Name == name) is { } found)
        {
            found.Invoke(arguments, _out);
            return;
        }

        string[] names = [.. available.Select(static command => command.Name)];
        _out.WriteLine(Array.FindAll(names, other => other.StartsWith(name, StringComparison.Ordinal)) switch
        {
            [] => $"invalid choice: '{name}' (choose from '{string.Join("', '", names)}')",
            [var meant] => $"invalid choice: '{name}': did you mean '{meant}'?",
            var several => $"ambiguous command: {name} could match {string.Join(", ", several)}",
        });
    }

    private static ShellCommand OnPaths(string name, string summary, int minPaths, Action<string[]> run) => new(name, summary, run)
    {
        Usage = minPaths > 0 ? "path [path ...]" : "[path ...]",
        MinArguments = minPaths,
        MaxArguments = int.MaxValue,
        RunsAlone = true,
    };

    /// <summary>Like other shells, it leaves out repetitions and lines that start with a blank.</summary>
    private void Remember(string line)
    {
        if (!line.StartsWith(' ') && line.Trim() is { Length: > 0 } entry && entry != _history.LastOrDefault())
        {
            _history.Add(entry);
        }
    }

    private void History(string[] arguments)
    {
        int count = int.MaxValue;
        if (arguments is [var text] && !int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out count))
        {
            _out.WriteLine($"history: '{text}' is not a number of commands.");
            return;
        }

        foreach (var (index, line) in _history.Index().TakeLast(count))
        {
            _out.WriteLine($" {index,4}  {line}");
        }
    }

    private void Help()
    {
        foreach (var command in Commands)
        {
            _out.WriteLine($"{command.Name + " " + command.Usage,-22} {command.Summary}");
        }

        _out.WriteLines("", "A path may contain *, ? and {one,other}.");
    }

    private void Manual(string name) => _out.WriteDocument(
        Array.Find(Commands, command => command.Name == name)?.Manual ?? $"man: unknown command {name}. Type help to get a list of commands.");
}
