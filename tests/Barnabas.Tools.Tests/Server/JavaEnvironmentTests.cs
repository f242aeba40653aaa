using Barnabas.Cli;

namespace Barnabas.Tools.Tests.Server;

public sealed class JavaEnvironmentTests
{
    [Theory]
    [InlineData(true, "-Da=1 -Da=2 -Da=3 -Db=3 -Da=4 -Da=5")]
    [InlineData(false, "-Da=1 -Da=2 -Da=3 -Db=3 -Da=5")]
    public void Options_of_all_variables_and_their_files_come_in_the_order_of_java(bool isServer, string expected)
    {
        using TemporaryDirectory directory = new();
        string file = Path.Combine(directory.Path, "options");
        File.WriteAllLines(file, ["# -Da=0", "-Da=3", "-Db=3"]);
        Dictionary<string, string> environment = new()
        {
            ["_JAVA_OPTIONS"] = "-Da=5",
            ["EXTRA_ARGS"] = "-Da=4",
            ["KAFKA_OPTS"] = $"@{file}",
            ["KAFKA_JMX_OPTS"] = "-Da=2",
            ["JAVA_TOOL_OPTIONS"] = "-Da=1",
        };

        Assert.Equal(expected, JavaEnvironment.Options(environment.GetValueOrDefault, isServer));
    }
}
