using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Completion;

public sealed class ShellCompletionTests
{
    /// <summary>What bash offers for the last word of a line.</summary>
    private const string Ask = """
        source <("$1" completion bash)
        shift
        complete -p "$1" >&2
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
        _barnabas "$1" "${!#}" "${COMP_WORDS[COMP_CWORD-1]}"
        printf '%s\n' "${COMPREPLY[@]}"
        """;

    [Theory]
    [InlineData("barnabas|to", "topics top")]
    [InlineData("barnabas|server|", "check health start stop")]
    [InlineData("barnabas|topics|--top", "--topic --topic-id --topics-with-overrides")]
    [InlineData("barnabas|topics|--create|--top", "--topic --topic-id --topics-with-overrides")]
    [InlineData("barnabas|topics|--output|", "plain table json")]
    [InlineData("barnabas|topics|--output|=|j", "json")]
    [InlineData("kafka-topics.sh|--unav", "--unavailable-partitions")]
    [InlineData("/opt/kafka/bin/kafka-topics.sh|--unav", "--unavailable-partitions")]
    [InlineData("kafka-cluster.sh|cl", "cluster-id")]
    [InlineData("kafka-cluster.sh|cluster-id|--boot", "--bootstrap-server --bootstrap-controller")]
    [InlineData("barnabas|top|--on", "--once")]
    [InlineData("barnabas|completion|", "bash zsh fish")]
    [InlineData("barnabas|topics|--partitions|", "")]
    [InlineData("barnabas|topics|de", "delete describe")]
    [InlineData("barnabas|topics|--command-config|", "")]
    public async Task Bash_completes_the_word(string line, string offered)
    {
        string[] words = line.Split('|');
        await using var bash = RealTool.StartCommand("/bin/bash", ["--norc", "-c", Ask.Replace("complete -p \"$1\" >&2", $"complete -p '{words[0].Split('/')[^1]}' >&2", StringComparison.Ordinal), "bash", RealTool.Executable, .. words]);
        var result = (await bash.EndAsync()).Succeeded();
        Assert.Contains("-F _barnabas", result.Error);
        Assert.Equal(offered.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(), result.Lines.Order());
    }

    [Theory]
    [InlineData("bash")]
    [InlineData("zsh")]
    [InlineData("fish")]
    public async Task A_shell_takes_the_script(string shell)
    {
        string script = (await OurTool.RunAsync("completion", shell)).Succeeded().Out;
        string path = $"/usr/bin/{shell}";
        Assert.SkipUnless(File.Exists(path), $"There is no {path}.");
        await using var check = RealTool.StartCommand(path, ["-n", "/dev/stdin"]);
        await check.WriteAsync(script);
        check.EndInput();
        var result = (await check.EndAsync()).Succeeded();
        Assert.Empty(result.Error);
    }

    [Fact]
    public async Task Fish_completes_the_word()
    {
        const string Fish = "/usr/bin/fish";
        Assert.SkipUnless(File.Exists(Fish), $"There is no {Fish}.");
        await using var fish = RealTool.StartCommand(Fish, ["-c", $"'{RealTool.Executable}' completion fish | source; complete -C 'barnabas to'; complete -C 'barnabas topics --unav'; complete -C 'kafka-topics.sh --unav'; complete -C 'barnabas topics --output '"]);
        string[] offered = [.. (await fish.EndAsync()).Succeeded().Lines.Select(static line => line.Split('\t')[0])];
        Assert.Equal(["--unavailable-partitions", "--unavailable-partitions", "json", "plain", "table", "top", "topics"], offered.Order(StringComparer.Ordinal));
    }
}
