using System.Text.RegularExpressions;

namespace Barnabas.Scripts.Tests;

/// <summary>The scripts that users and contributors run must work with macOS's bash 3.2 and its BSD tools.</summary>
public sealed class PortabilityTests
{
    [Theory]
    [InlineData(@"\b(mapfile|readarray|coproc|BASHPID|EPOCHSECONDS|EPOCHREALTIME|globstar|lastpipe|inherit_errexit)\b", "mapfile -t lines")]
    [InlineData(@"\b(declare|local|typeset) +-\w*[Anglu]|\bwait +-n|\[\[ +-v |\bread .*-t +\d*\.", "declare -A seen")]
    [InlineData(@"\$\{\w+(\[[^\]]*\])?(,|\^|@[A-Za-z]\})|\[-\d+\]\}", "${name,,}")]
    [InlineData(@"&>>|\|&|;;&|;&|\{\w+\}[<>]|%\(.*\)T", "make |& tee log")]
    [InlineData(@"\b(setsid|nproc|tac|realpath|readlink +-[em]|sed +-i|stat +-c|date +-d|grep +-\w*P|find .*-printf|head +-n +-)", "readlink -m file")]
    public void Scripts_use_nothing_that_macOS_lacks(string construct, string example)
    {
        Assert.Matches(construct, example);
        string[] scripts =
        [
            .. Directory.GetFiles(InRepository("bin")), .. Directory.GetFiles(InRepository("tests/runner"), "*.sh"),
            InRepository("test.sh"), InRepository("simulate.sh"),
        ];
        Assert.Empty(
            from script in scripts
            from line in File.ReadLines(script)
            where !line.TrimStart().StartsWith('#') && Regex.IsMatch(line, construct)
            select $"{script}: {line}");
    }

    private static string InRepository(string path) => Path.Combine(Repository.Root, path);
}
