using System.Reflection;
using System.Xml.Linq;
using Barnabas.Samples.Tests.Compilation;
using Barnabas.Samples.Tests.Running;
using Barnabas.Testing;

namespace Barnabas.Samples.Tests.Documentation;

/// <summary>The code of the client's pages compiles, and prints what the pages say.</summary>
public sealed class ClientPageTests
{
    private static readonly string[] Folders = ["develop", "operate", "security", "reference"];

    private static readonly string[] Readmes =
    [
        "README.md", "src/Barnabas.Client/README.md", "src/Barnabas.Client.Hosting/README.md", "src/Barnabas.Client.Schemas/README.md",
        "src/Barnabas.Client.Outbox/README.md", "src/Barnabas.Testing/README.md",
    ];

    public static TheoryData<string> Pages() =>
    [
        .. Readmes,
        .. from folder in Folders
           from file in Directory.EnumerateFiles(Path.Combine(Repository.Root, "docs", folder), "*.md")
           let page = $"docs/{folder}/{Path.GetFileName(file)}"
           where CodeBlock.Of(page).Any()
           select page,
    ];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Code_of_the_page_compiles(string page)
    {
        CodeBlock[] blocks = [.. CodeBlock.Of(page)];
        Assert.NotEmpty(blocks);
        Assert.All(blocks, static block => Assert.NotEmpty(Compile(block, "localhost:9092")));
    }

    [Fact]
    public void Namespaces_that_the_code_needs_are_those_that_the_packages_import() => Assert.Equal(
        PageContext.Usings,
        string.Concat(XDocument.Parse(Repository.Read("packaging/usings/Usings.targets")).Descendants("_BarnabasNamespace")
            .Select(static item => $"global using {item.Attribute("Include")!.Value};\n")));

    [Fact]
    public void Fixture_on_the_page_is_the_one_of_the_tests() =>
        Assert.Contains(Repository.Read("tests/Barnabas.Testing.Tests/Examples/CheckoutTests.cs"), Repository.Read("docs/develop/test-frameworks.md"), StringComparison.Ordinal);

    [Theory]
    [InlineData(1, "README.md")]
    [InlineData(2, "src/Barnabas.Client/README.md", "src/Barnabas.Testing/README.md")]
    [InlineData(1, "docs/develop/event-types.md")]
    [InlineData(2, "docs/develop/hosting.md", "docs/develop/retries.md")]
    [InlineData(8, "docs/develop/client.md", "docs/develop/producing.md", "docs/develop/consuming.md", "docs/develop/admin.md", "docs/develop/topics.md")]
    [InlineData(9, "docs/develop/testing.md", "docs/develop/testing-failures.md")]
    [InlineData(1, "docs/develop/queues.md")]
    public async Task Code_of_the_guide_prints_what_stands_under_it(int fewestOutputs, params string[] pages)
    {
        Tier.RequireAll();
        await using KafkaCluster cluster = await KafkaCluster.StartAsync();
        CodeBlock[] blocks = [.. pages.SelectMany(CodeBlock.Of)];
        Assert.True(blocks.Count(static block => block.Output is not null) >= fewestOutputs);
        foreach (CodeBlock block in blocks)
        {
            // What sends to a topic is run as well: later ones read it.
            if (block.Output is not null || block.Source.Contains("producer.Send(new(\"numbers\"", StringComparison.Ordinal))
            {
                string printed = await SampleRun.OfAsync(Assembly.Load(Compile(block, cluster.BootstrapServers)), []);
                printed = printed.Replace(cluster.BootstrapServers, "localhost:9092", StringComparison.Ordinal);
                Assert.True(printed == (block.Output ?? ""), $"{block} prints:\n{printed}");
            }
        }
    }

    private static byte[] Compile(CodeBlock block, string servers)
    {
        try
        {
            return ProgramCompiler.Compile(
                $"Page{block.Line}", ($"{block}.cs", block.Source.Replace("localhost:9092", servers, StringComparison.Ordinal)), ("PageContext.cs", PageContext.Source.Replace("localhost:9092", servers, StringComparison.Ordinal)));
        }
        catch (InvalidDataException complaints)
        {
            throw new InvalidDataException($"{block}: {complaints.Message}", complaints);
        }
    }
}
