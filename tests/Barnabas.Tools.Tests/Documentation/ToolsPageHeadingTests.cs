namespace Barnabas.Tools.Tests.Documentation;

public sealed class ToolsPageHeadingTests
{
    [Fact]
    public async Task Every_tool_has_its_place_on_the_page()
    {
        string page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "reference", "tools.md"));
        string[] scripts = [.. Directory.EnumerateFiles(Path.Combine(Repository.Root, "bin"), "kafka-*.sh").Select(static script => Path.GetFileNameWithoutExtension(script)!).Except(["kafka-server-start", "kafka-server-stop", "kafka-run-class"])];
        string headings = string.Join('\n', page.Split('\n').Where(static line => line.StartsWith("## ", StringComparison.Ordinal)));
        Assert.All(scripts, script => Assert.Contains(script, headings));
        Assert.All(Cli.CommandCatalog.All().Select(static tool => tool.Name).Except(CatalogTests.OnlyOurs), tool => Assert.Contains("kafka-" + tool, scripts));
    }
}
