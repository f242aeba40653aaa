using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Completion;

public sealed class CompletionToolTests
{
    [Theory]
    [InlineData("bash")]
    [InlineData("zsh")]
    [InlineData("fish")]
    public async Task The_script_completes_kafkas_names_too(string shell) =>
        Assert.Contains("kafka-console-consumer.sh", (await OurTool.RunAsync("completion", shell)).Succeeded().Out);

    [Theory]
    [InlineData("", "Specify a shell")]
    [InlineData("tcsh", "'tcsh' is not a supported shell: use bash, zsh or fish.")]
    public async Task A_shell_that_is_not_known_gets_a_sentence(string arguments, string sentence) =>
        Assert.Contains(sentence, (await OurTool.RunAsync("completion", arguments)).Failed().Error);
}
