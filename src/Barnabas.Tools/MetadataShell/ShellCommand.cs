using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.MetadataShell;

/// <summary>A command of the shell, with its help and the arguments that it accepts. Immutable.</summary>
/// <param name="Name">What the user types.</param>
/// <param name="Summary">What it does.</param>
/// <param name="Run">Runs it with arguments that have been checked.</param>
internal sealed record ShellCommand(string Name, string Summary, Action<string[]> Run)
{
    /// <summary>The arguments, as the help shows them.</summary>
    public string Usage { get; init; } = "";

    public int MinArguments { get; init; }

    public int MaxArguments { get; init; }

    /// <summary>Whether it can also be given on the tool's command line.</summary>
    public bool RunsAlone { get; init; }

    public string Manual => $"{Name}: {Summary}\n\nusage: {Name} {Usage}".TrimEnd();

    /// <summary>Runs the command, or prints its help or what is wrong with the words after its name. Words after <c>--</c> are never flags.</summary>
    public void Invoke(string[] words, TextWriter output)
    {
        int dashes = Array.IndexOf(words, "--");
        string[] flags = [.. words.Take(dashes < 0 ? words.Length : dashes).Where(IsFlag)];
        string[] arguments = [.. words.Where((_, index) => index != dashes)];
        if (flags is ["-h" or "--help", ..])
        {
            output.WriteDocument(Manual);
        }
        else if (flags.Length > 0 || arguments.Length > MaxArguments)
        {
            var rest = flags.Length > 0 ? arguments.SkipWhile(word => word != flags[0]) : arguments.Skip(MaxArguments);
            output.WriteLine($"unrecognized arguments: '{string.Join(' ', rest)}'");
        }
        else if (arguments.Length < MinArguments)
        {
            output.WriteLine("too few arguments");
        }
        else
        {
            Run(arguments);
        }
    }

    private static bool IsFlag(string word) => word is ['-', _, ..] && !word.Skip(1).All(char.IsAsciiDigit);
}
