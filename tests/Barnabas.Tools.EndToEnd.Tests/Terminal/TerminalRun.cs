using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Terminal;

/// <summary>Runs a tool at a terminal of 120 columns and 40 lines, as a person does.</summary>
internal static class TerminalRun
{
    public const string CtrlC = "\u0003";

    /// <param name="arguments">Between blanks, with the tool's name.</param>
    public static RealTool Start(string arguments) => StartCommand(RealTool.Executable, OurTool.Words(arguments));

    public static RealTool StartCommand(string command, IReadOnlyList<string> arguments)
    {
        const string Python = "/usr/bin/python3";
        Assert.SkipUnless(File.Exists(Python), $"There is no {Python}, which makes the terminal.");
        return RealTool.StartCommand("/usr/bin/env", ["-u", "NO_COLOR", "TERM=xterm-256color", Python, Path.Combine(AppContext.BaseDirectory, "Terminal", "terminal.py"), "120", "40", command, .. arguments]);
    }
}
