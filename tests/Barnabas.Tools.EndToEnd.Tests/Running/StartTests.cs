using Barnabas.Tools.Tests.Embedding;

namespace Barnabas.Tools.EndToEnd.Tests.Running;

/// <summary>Tools start in a fraction of a second (docs/decisions/0008-start-of-the-tools.md) as long as they load what they need and nothing else.</summary>
[Collection(SharedCluster.Name)]
public sealed class StartTests(ToolsCluster cluster)
{
    /// <summary>29 of the tool's, two that the hook brings, and one to spare.</summary>
    private const int MostAssemblies = 32;

    private static readonly string[] Unneeded =
    [
        "Barnabas.Broker", "Barnabas.Coordination", "Barnabas.Metadata", "Barnabas.Raft", "Barnabas.Storage", "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Logging",
        "Spectre.Console", "System.Linq.Expressions", "System.Private.Xml", "System.Security.Cryptography", "System.Text.Json",
    ];

    [Fact]
    public async Task Listing_topics_loads_few_assemblies()
    {
        string file = Path.GetTempFileName();
        try
        {
            await using var tool = RealTool.StartCommand("env",
            [
                $"DOTNET_STARTUP_HOOKS={typeof(StartupHook).Assembly.Location}", $"{StartupHook.File}={file}", RealTool.OfThisBuild,
                "topics", "--bootstrap-server", cluster.BootstrapServers, "--list",
            ]);
            tool.EndInput();
            Assert.Contains("orders", (await tool.EndAsync()).Succeeded().Lines);
            string[] loaded = await File.ReadAllLinesAsync(file);
            Assert.Contains("Barnabas.Client", loaded);
            Assert.Empty(loaded.Intersect(Unneeded));
            Assert.True(loaded.Length <= MostAssemblies, string.Join('\n', loaded));
        }
        finally
        {
            File.Delete(file);
        }
    }
}
