using Barnabas.Cli;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests;

public sealed class CatalogTests
{
    /// <summary>Those that Apache Kafka has not.</summary>
    internal static readonly string[] OnlyOurs =
    [
        "produce", "consume", "profile", "top", "why", "balance", "drain", "can-stop", "redrive", "jobs", "schemas", "restore",
        "undo", "revert", "mirror", "kubernetes", "console", "completion", "rules", "apply", "export", "usage",
    ];

    public static TheoryData<string> Names() => [.. CommandCatalog.All().Select(static tool => tool.Name)];

    public static TheoryData<string> NamesOfKafka() => [.. CommandCatalog.All().Select(static tool => tool.Name).Except(OnlyOurs)];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Help_teaches_with_an_example(string name)
    {
        string help = (await OurTool.RunAsync(name, "--help")).Succeeded().Out;
        Assert.Matches($@"Example:\s+barnabas {name}\b", help);
        Assert.Contains("--output", help);
    }

    [Fact]
    public void The_overview_has_a_line_for_every_command_and_fits_a_terminal()
    {
        var commands = CommandCatalog.Root(new(Stream.Null, Stream.Null, TextWriter.Null)).Subcommands;
        Assert.All(commands.Where(static one => !one.Hidden), static one => Assert.Matches($@"(?m)^  {one.Name}  +\w", Overview.Text));
        Assert.DoesNotContain(Overview.Text.Split('\n'), static line => line.Length > 80);
    }

    [Theory]
    [MemberData(nameof(NamesOfKafka))]
    public void A_tool_of_kafka_has_a_script_by_kafkas_name(string name)
    {
        string script = Path.Combine(Repository.Root, "bin", $"kafka-{name}.sh");
        Assert.EndsWith($"\n. \"${{self%/*}}/barnabas\" {name} \"$@\"\n", File.ReadAllText(script));
        Repository.AssertExecutable(script);
        Assert.EndsWith($"\r\n@\"%~dp0barnabas.bat\" {name} %*\r\n", File.ReadAllText(Path.Combine(Repository.Root, "bin", "windows", $"kafka-{name}.bat")).ReplaceLineEndings("\r\n"));
    }
}
