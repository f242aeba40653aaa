using System.Text.RegularExpressions;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Terminal;

/// <summary>Runs a tool at a terminal of 40 lines, as a person does.</summary>
internal static partial class TerminalRun
{
    public const string CtrlC = "\u0003";

    /// <param name="arguments">Between blanks, with the tool's name.</param>
    public static RealTool Start(string arguments) => StartCommand(RealTool.Executable, OurTool.Words(arguments));

    public static RealTool StartCommand(string command, IReadOnlyList<string> arguments, int columns = 120)
    {
        const string Python = "/usr/bin/python3";
        Assert.SkipUnless(File.Exists(Python), $"There is no {Python}, which makes the terminal.");
        return RealTool.StartCommand("/usr/bin/env", ["-u", "NO_COLOR", "TERM=xterm-256color", Python, Path.Combine(AppContext.BaseDirectory, "Terminal", "terminal.py"), $"{columns}", "40", command, .. arguments]);
    }

    /// <summary>What is to be read at the terminal, without colours and without blanks around it.</summary>
    public static string Shown(string output) => Trailing().Replace(Control().Replace(output, ""), "\n").Trim('\n') + "\n";

    [GeneratedRegex(@"\x1b\[[\d;?]*[A-Za-z]|\x1b[=>]|\r")]
    private static partial Regex Control();

    [GeneratedRegex(@" +\n")]
    private static partial Regex Trailing();
}
