using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Cli.SecureClusters;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.SecureClusters;

public sealed class ClusterInitTests : IDisposable
{
    private readonly TemporaryDirectory _home = new();

    private string Root => _home.Combine("prod");

    public void Dispose() => _home.Dispose();

    [Theory]
    [InlineData("init", "--hosts")]
    [InlineData("init --hosts a,b", "at least three")]
    [InlineData("init --hosts a,b,A:9095", "share ports")]
    [InlineData("init --hosts a,b,localhost", "loopback")]
    [InlineData("init --hosts a,b,c:65533", "from 1 to 65532")]
    [InlineData("init --hosts a,,c", "'' is not")]
    [InlineData("init --hosts 1,2,3", "'1' is not")]
    [InlineData("init --hosts a,b,0.0.0.0", "'0.0.0.0' is not")]
    [InlineData("init --hosts a,b,10.0.0.256", "'10.0.0.256' is not")]
    [InlineData("init --hosts a,b,ssl://c", "'ssl://c' is not")]
    [InlineData("renew", "cluster init")]
    [InlineData("add-node --host d", "cluster init")]
    public async Task Bad_input_is_named_and_writes_nothing(string command, string reason)
    {
        Assert.Contains(reason, (await RunAsync(command)).Failed().Error);
        Assert.Empty(Directory.GetFileSystemEntries(_home.Path));
    }

    [Theory]
    [InlineData("init --hosts a,b,c", "overwrites nothing")]
    [InlineData("add-node --replace 2", "overwrites nothing")]
    [InlineData("add-node --replace 4", "no node 4")]
    [InlineData("add-node --host b", "share ports")]
    [InlineData("add-node --host d", "damaged")]
    [InlineData("renew", "damaged")]
    [Slow]
    public async Task Failure_leaves_an_existing_directory_as_it_was(string command, string reason)
    {
        (await RunAsync("init --hosts a,b,c")).Succeeded();
        File.Copy(Path.Combine(Root, "node-1", "node.pem"), Path.Combine(Root, "authority", "ca.key"), overwrite: true);
        string[] before = Contents();

        Assert.Contains(reason, (await RunAsync(command)).Failed().Error);
        Assert.Equal(before, Contents());
    }

    [Fact]
    public async Task Folders_are_private_and_valid_wherever_they_are_moved()
    {
        (await RunAsync("init --hosts kafka-1.example,10.0.0.2:7000,[fd00::3],d")).Succeeded();

        Assert.Contains("*", await File.ReadAllLinesAsync(Path.Combine(Root, ".gitignore")));
        foreach (string path in Directory.GetDirectories(Root).Append(Root).SelectMany(Directory.GetFileSystemEntries))
        {
            Assert.True(OperatingSystem.IsWindows() || ((int)File.GetUnixFileMode(path) & 0b111_111) == 0, path);
        }

        foreach (int node in Enumerable.Range(1, 4))
        {
            string moved = _home.Combine($"Jürgen's {node}");
            Directory.Move(Path.Combine(Root, $"node-{node}"), moved);
            var configuration = BrokerConfiguration.Load(Path.Combine(moved, "server.properties"));
            Assert.Equal(Path.Combine(moved, "data"), Path.GetFullPath(configuration.MetadataLogDir));
            Assert.Equal(node < 4, configuration.IsController);
            Assert.Empty(configuration.UnknownKeys);
        }
    }

    [Fact]
    public async Task The_settings_of_the_page_on_single_sign_on_keep_the_administrators_mechanism()
    {
        (await RunAsync("init --hosts a,b,c")).Succeeded();
        string page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "security", "single-sign-on.md"));
        string file = Path.Combine(Root, "node-1", "server.properties");
        await File.AppendAllTextAsync(file, page.Split("```properties")[1].Split("```")[0]);

        var configuration = BrokerConfiguration.Load(file);

        Assert.Equal([ClusterPlan.Mechanism, "OAUTHBEARER"], configuration.Get(SaslConfigs.SaslEnabledMechanisms));
        Assert.Empty(configuration.UnknownKeys);
    }

    private string[] Contents() =>
    [
        .. Directory.GetFileSystemEntries(Root, "*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(static path => File.Exists(path) ? path + File.ReadAllText(path) : path),
    ];

    private Task<ToolResult> RunAsync(string command) => OurTool.RunAsync("cluster", [.. OurTool.Words(command), Root]);
}
