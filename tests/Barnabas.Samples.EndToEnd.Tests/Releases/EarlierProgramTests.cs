using System.Reflection;
using System.Text.RegularExpressions;
using Barnabas.Samples.Tests.Compilation;
using Barnabas.Samples.Tests.Documentation;
using Barnabas.Samples.Tests.Running;
using Barnabas.Testing;

namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>
/// The samples and the documented examples of each release work with today's assemblies and broker: compiled today, and as the binaries that were compiled
/// against that release.
/// </summary>
public sealed partial class EarlierProgramTests
{
    private const string Address = "localhost:9092";

    /// <summary>What the page about TLS took for granted before its example was compiled.</summary>
    private const string TlsContext = """
        global using System.Security.Cryptography.X509Certificates;
        global using static TlsNames;

        internal static class TlsNames
        {
            public const string password = "changeit";
        }
        """;

    /// <summary>The pages whose examples ran in their release, in the order in which they build on each other. Each list has a broker of its own.</summary>
    private static readonly string[][] Guides =
    [
        ["README.md"],
        ["docs/client.md", "docs/develop/client.md", "docs/develop/producing.md", "docs/develop/consuming.md", "docs/develop/admin.md"],
        ["docs/testing.md", "docs/develop/testing.md", "docs/develop/testing-failures.md"],
        ["docs/queues.md", "docs/develop/queues.md"],
    ];

    /// <summary>The wording of a message for people is no promise.</summary>
    private static readonly (string Before, string Today) Reworded = (
        "After 00:00:01, still not: group billing settled with 2 members. Seen last: no such group.",
        "Timed out after 1 s waiting until group billing has settled with 2 members. Last seen: no such group.");

    public static MatrixTheoryData<string, bool> Releases => new(Release.Versions, [false, true]);

    public static TheoryData<string> ReleasesWithShop => [.. Release.VersionsWithShop];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Examples_compile_and_print_what_their_pages_said(string version, bool isBinary)
    {
        var release = new Release(version);
        string? assemblies = isBinary ? await release.BuildAsync() : null;
        string context = await ContextOfAsync(release);
        List<CodeBlock> blocks = [];
        foreach (string page in (await release.FilesAsync("README.md", "docs", "src")).Where(static path => PageWithExamples().IsMatch(path)))
        {
            blocks.AddRange(CodeBlock.In(page, await release.ReadAsync(page)));
        }

        byte[] CompileBlock(CodeBlock block, string servers) => Compile(
            assemblies,
            $"Page{block.Line}",
            ($"{block}.cs", block.Source.Replace(Address, servers)),
            ("Context.cs", context.Replace(Address, servers)),
            ("TlsContext.cs", TlsContext));

        Assert.All(blocks, block => CompileBlock(block, Address));
        int outputs = 0;
        foreach (string[] guide in Guides)
        {
            await using KafkaCluster kafka = await KafkaCluster.StartAsync();
            foreach (CodeBlock block in guide.SelectMany(page => blocks.Where(block => block.Page == page && IsRun(block))))
            {
                string printed = await SampleRun.OfAsync(Assembly.Load(CompileBlock(block, kafka.BootstrapServers)), []);
                string expected = block.Output?.Replace(Reworded.Before, Reworded.Today) ?? "";
                Assert.True(printed.Replace(kafka.BootstrapServers, Address) == expected, $"{block} prints:\n{printed}");
                outputs++;
            }
        }

        Assert.True(outputs >= 10, $"Only {outputs} examples ran.");
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Samples_compile_and_run(string version, bool isBinary)
    {
        var release = new Release(version);
        string? assemblies = isBinary ? await release.BuildAsync() : null;
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"), ("super.users", "User:ANONYMOUS"));
        await using var producer = kafka.CreateProducer<string, string>();
        string[] samples = [.. (await release.FilesAsync("samples")).Where(static path => SampleFile().IsMatch(path))];
        Assert.Contains("samples/SimpleConsumer.cs", samples);
        foreach (string path in samples)
        {
            string name = Path.GetFileNameWithoutExtension(path);
            string source = await release.ReadAsync(path);
            byte[] program = Compile(assemblies, $"Sample.{name}", (path, source));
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
                await using var process = new SampleProcess($"{name}.{version}", program, arguments);
                Assert.Contains($"{name}-0", (await process.NextAsync())[0]);
                await process.EndAsync(source.Contains("PosixSignal") ? Signal.SendTerminate : Signal.SendInterrupt);
            }
        }
    }

    /// <summary>Programs that no example showed, but that worked.</summary>
    [Theory]
    [MemberData(nameof(ReleasesWithShop))]
    public async Task Import_in_chunks_and_interrupted_job_work_as_they_were_compiled(string version)
    {
        const string Source = """
            await using var kafka = await KafkaCluster.StartAsync();
            await kafka.CreateTopicAsync("jobs");
            await kafka.ConfigureGroupAsync("workers", ("share.auto.offset.reset", "earliest"));
            await using var import = kafka.CreateProducer<string, string>(new() { TransactionalId = "import" });
            await import.InitTransactionsAsync();
            await using var scope = import.BeginTransaction();
            await scope.CommitAsync();
            import.BeginTransaction();
            await import.SendAsync(new("jobs", "key", "second chunk"));
            await scope.CommitAsync();

            foreach (bool isInterrupted in new[] { true, false })
            {
                var called = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
                var builder = Host.CreateEmptyApplicationBuilder(null);
                builder.Services
                    .AddKafkaQueueService<string, string>(
                        new() { Topics = ["jobs"], DeadLetters = true, DeadLetterAfter = 1 },
                        options => options with { BootstrapServers = kafka.BootstrapServers, GroupId = "workers" })
                    .Handle((record, _, token) =>
                    {
                        called.TrySetResult(record.Value);
                        return Task.Delay(isInterrupted ? Timeout.Infinite : 0, token);
                    });
                using IHost host = builder.Build();
                await host.StartAsync();
                Console.WriteLine(await called.Task);
                using var timeout = new CancellationTokenSource(isInterrupted ? 100 : Timeout.Infinite);
                await host.StopAsync(timeout.Token);
            }
            """;
        var release = new Release(version);
        byte[] program = Compile(await release.BuildAsync(), "Import", ("Import.cs", Source), ("Context.cs", await ContextOfAsync(release)));

        Assert.Equal("second chunk\nsecond chunk\n", await SampleRun.OfAsync(Assembly.Load(program), []));
    }

    [Theory]
    [MemberData(nameof(ReleasesWithShop))]
    public async Task Slow_handler_is_healthy_as_it_was_compiled(string version)
    {
        const string Source = """
            using Microsoft.Extensions.Diagnostics.HealthChecks;

            await using var kafka = await KafkaCluster.StartAsync();
            await using var producer = kafka.CreateProducer<string, string>();
            await producer.SendAsync(new("reports", "key", "yearly"));
            using SemaphoreSlim called = new(0), done = new(0);
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddHealthChecks().AddKafkaConsumers();
            builder.Services
                .AddKafkaConsumerService<string, string>(
                    new() { Topics = ["reports"] },
                    options => options with
                    {
                        BootstrapServers = kafka.BootstrapServers, GroupId = "printers", AutoOffsetReset = AutoOffsetReset.Earliest,
                        Time = kafka.Time, RequestTimeoutMs = 600_000,
                    })
                .Handle((_, _, token) =>
                {
                    called.Release();
                    return done.WaitAsync(token);
                });
            using IHost host = builder.Build();
            await host.StartAsync();
            await called.WaitAsync();
            kafka.Time.Advance(TimeSpan.FromSeconds(25));

            // The jump of the clock also ages the fetch that is under way.
            var health = host.Services.GetRequiredService<HealthCheckService>();
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
            while ((await health.CheckHealthAsync()).Status != HealthStatus.Healthy)
            {
                await timer.WaitForNextTickAsync();
            }

            Console.WriteLine("healthy");
            done.Release();
            await host.StopAsync();
            """;
        var release = new Release(version);
        byte[] program = Compile(await release.BuildAsync(), "Slow", ("Slow.cs", Source), ("Context.cs", await ContextOfAsync(release)));

        Assert.Equal("healthy\n", await SampleRun.OfAsync(Assembly.Load(program), []));
    }

    /// <summary>The packages' tests build its source.</summary>
    [Theory]
    [MemberData(nameof(ReleasesWithShop))]
    public async Task Shop_runs_as_it_was_compiled(string version)
    {
        const string Shop = "Barnabas.Samples.Shop";
        string today = Path.Combine(Repository.Root, "artifacts", "bin", Shop, new DirectoryInfo(AppContext.BaseDirectory).Name);
        string earlier = Path.Combine(await new Release(version).BuildAsync(), $"{Shop}.dll");
        using var copy = new TemporaryDirectory();
        (await Tool.RunAsync("cp", ["-R", $"{today}/.", copy.Path])).Succeeded();
        string program = Path.Combine(copy.Path, $"{Shop}.dll");
        File.Copy(earlier, program, overwrite: true);

        await ShopProcess.CheckAsync(program);
    }

    /// <summary>What sends to a topic runs too, because later examples read it.</summary>
    private static bool IsRun(CodeBlock block) => block.Output is not null || block.Source.Contains("producer.Send(new(\"numbers\"");

    /// <summary>The usings and names that the release's examples took for granted.</summary>
    private static async Task<string> ContextOfAsync(Release release)
    {
        string source = await release.ReadAsync("tests/Barnabas.Samples.Tests/Documentation/PageContext.cs");
        return string.Concat(source.Split("\"\"\"").Where(static (_, index) => index % 2 == 1));
    }

    private static byte[] Compile(string? assemblies, string name, params (string File, string Source)[] sources)
    {
        if (assemblies is null)
        {
            return ProgramCompiler.Compile(name, sources);
        }

        byte[] program = ProgramCompiler.CompileAgainst(assemblies, name, sources);
        Assert.Empty(MissingMembers.Of(program, static assembly => assembly.StartsWith("Barnabas.", StringComparison.Ordinal)));
        return program;
    }

    [GeneratedRegex(@"^(README|src/[^/]+/README|docs/(client|testing|hosted-services|queues|serializers|(develop|operate|reference|security)/.+))\.md$")]
    private static partial Regex PageWithExamples();

    [GeneratedRegex(@"^samples/\w+\.cs$")]
    private static partial Regex SampleFile();
}
