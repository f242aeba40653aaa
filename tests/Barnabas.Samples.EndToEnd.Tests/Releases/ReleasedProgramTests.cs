using System.Reflection;
using System.Text.RegularExpressions;
using Barnabas.Samples.Tests.Compilation;
using Barnabas.Samples.Tests.Documentation;
using Barnabas.Samples.Tests.Running;
using Barnabas.Testing;

namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>
/// The examples and samples of the last release compile and run with today's source. <see cref="Promise"/> lists the
/// deliberate breaks. The packages' tests have the examples that need other people's packages.
/// </summary>
public sealed class ReleasedProgramTests
{
    private const string Address = "localhost:9092";

    /// <summary>The examples of these pages read what those before them wrote. Any other page has a broker of its own.</summary>
    private static readonly List<string> Guide =
        ["docs/develop/client.md", "docs/develop/producing.md", "docs/develop/consuming.md", "docs/develop/admin.md", "docs/develop/topics.md"];

    [Fact]
    public async Task Examples_compile_and_print_what_their_pages_say()
    {
        // Today's packages decide which namespaces are imported. The release decides which names its pages take for granted.
        string names = (await Promise.ReadAsync("tests/Barnabas.Samples.Tests/Documentation/PageContext.cs")).Split("\"\"\"")[3];
        List<CodeBlock> blocks = [];
        foreach (string page in await Promise.PagesAsync())
        {
            blocks.AddRange(CodeBlock.In(page, await Promise.ReadAsync(page)));
        }

        Assert.All(blocks, block => Compile(block, Address));
        CodeBlock[] runs = [.. blocks.Where(IsRun).OrderBy(static block => Guide.IndexOf(block.Page))];
        Assert.True(runs.Length >= 20, $"Only {runs.Length} examples run.");
        foreach (var guide in runs.GroupBy(static block => Guide.Contains(block.Page) ? Guide[0] : block.Page))
        {
            await using KafkaCluster kafka = await KafkaCluster.StartAsync();
            foreach (CodeBlock block in guide)
            {
                string printed = await SampleRun.OfAsync(Assembly.Load(Compile(block, kafka.BootstrapServers)), []);
                Assert.True(printed.Replace(kafka.BootstrapServers, Address) == (block.Output ?? ""), $"{block} prints:\n{printed}");
            }
        }

        byte[] Compile(CodeBlock block, string servers) => ProgramCompiler.Compile(
            $"Page{block.Line}",
            ($"{block}.cs", block.Source.Replace(Address, servers)),
            ("Context.cs", PageContext.Usings + names.Replace(Address, servers)));
    }

    /// <summary>These pages show parts of test classes, so the test runs those classes.</summary>
    [Theory]
    [InlineData(
        "Client.Outbox.Tests/ManualTests.cs",
        """
        var tests = new Barnabas.Client.Outbox.Tests.ManualTests();
        await tests.Each_order_is_billed_under_its_generated_id(hasTenants: false);
        await tests.Each_order_is_billed_under_its_generated_id(hasTenants: true);
        """)]
    [InlineData(
        "Testing.Tests/Examples/CheckoutTests.cs",
        """
        await using var fixture = new Shop.Tests.KafkaFixture();
        await fixture.InitializeAsync();
        await new Shop.Tests.CheckoutTests(fixture).Order_is_announced_once_by_its_customer();
        """)]
    public async Task Examples_of_the_outbox_the_inbox_and_xUnit_pass(string file, string calls)
    {
        const string Usings = "global using System.Net.Http.Json; global using Barnabas.Tests; global using Xunit;";

        // The compiler has no source generators here.
        string source = Regex.Replace(
            await Promise.ReadAsync($"tests/Barnabas.{file}"),
            @"\[GeneratedRegex\((.*)\)\]\s+private static partial (Regex \w+\(\));",
            "private static $2 => new($1);");
        byte[] program = ProgramCompiler.Compile("Example", (file, source), ("Main.cs", $"{Usings}{calls}Console.Write(\"passed\");"));

        Assert.EndsWith("passed", await SampleRun.OfAsync(Assembly.Load(program), []));
    }

    [Fact]
    public async Task Samples_compile_and_run()
    {
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"), ("super.users", "User:ANONYMOUS"));
        await using var producer = kafka.CreateProducer<string, string>();
        string[] samples = [.. (await Release.Last.FilesAsync("samples")).Where(static path => Regex.IsMatch(path, @"^samples/\w+\.cs$"))];
        Assert.Contains("samples/SimpleConsumer.cs", samples);
        foreach (string path in samples)
        {
            string name = Path.GetFileNameWithoutExtension(path);
            string source = await Promise.ReadAsync(path);
            byte[] program = ProgramCompiler.Compile($"Sample.{name}", (path, source));
            await kafka.CreateTopicAsync(name, 3);
            if (name is not ("WorkQueue" or "PriceTable"))
            {
                // PriceTable reads all of its topic as numbers.
                // WorkQueue counts its own jobs, and a further one would still be in work when it closes its consumer.
                await producer.SendAsync(new(name, 0, null, "alice", "a book"));
            }

            string[] arguments = source.Contains("[test-group]") ? [kafka.BootstrapServers, name, name] : [kafka.BootstrapServers, name];
            if (!source.Contains("CancelKeyPress") && !source.Contains("PosixSignal"))
            {
                await SampleRun.OfAsync(Assembly.Load(program), arguments);
            }
            else
            {
                await using var process = new SampleProcess($"{name}.Released", program, arguments);
                Assert.Contains($"{name}-0", (await process.NextAsync())[0]);
                await process.EndAsync(source.Contains("PosixSignal") ? Signal.SendTerminate : Signal.SendInterrupt);
            }
        }
    }

    /// <summary>What sends to a topic runs too, because later examples read it.</summary>
    private static bool IsRun(CodeBlock block) => block.Output is not null || block.Source.Contains("producer.Send(new(\"numbers\"");
}
