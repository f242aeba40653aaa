using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Declaring;

/// <summary>
/// A secure cluster and a directory for its files. The user <c>ci</c> may do everything with the cluster, <c>review</c> may only
/// describe, and <c>team</c> has no right of its own.
/// </summary>
public abstract class PipelineTests : IAsyncLifetime
{
    protected const string Forced = "--yes --allow-data-loss --allow-mass-removal";

    private int _barriers;

    private protected TemporaryDirectory Home { get; } = new();

    protected KafkaCluster Kafka { get; private set; } = null!;

    protected string Password => $"{{ password: '${{directory:{Home.Path}:password}}' }}";

    private protected MetadataImage Image => Kafka.Broker.Image;

    private protected OnCall Admin => As(TestUser.Admin);

    public async ValueTask InitializeAsync()
    {
        TestUser review = new TestUser("review")
            .May(AclOperation.Describe, AclResourceType.Cluster, "kafka-cluster")
            .May(AclOperation.DescribeConfigs, AclResourceType.Cluster, "kafka-cluster")
            .May(AclOperation.Describe, AclResourceType.Topic, "*")
            .May(AclOperation.DescribeConfigs, AclResourceType.Topic, "*");
        Kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Users = [new TestUser("ci").May(AclOperation.All, AclResourceType.Cluster, "kafka-cluster"), review, new TestUser("team")],
            Configuration = new Dictionary<string, string> { ["log.retention.ms"] = "604800000" },
        });
        await File.WriteAllTextAsync(Home.Combine("password"), "first-secret\n");
    }

    public async ValueTask DisposeAsync()
    {
        await Kafka.DisposeAsync();
        Home.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Runs commands as an administrator, and waits until the broker knows of all changes so far.</summary>
    protected async Task ByHandAsync(params IEnumerable<string> commands)
    {
        foreach (string command in commands)
        {
            await Admin.RunAsync(command);
        }

        await Kafka.CreateTopicAsync($"barrier-{++_barriers}");
    }

    /// <summary>Returns the file's path.</summary>
    protected string Write(string name, string text)
    {
        string path = Home.Combine(name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    protected async Task<string[]> AclsOfAsync(string user) =>
        [.. (await Kafka.Admin.DescribeAclsAsync(new AclFilter { Principal = $"User:{user}" })).Select(static acl => acl.ResourceName)];

    protected string LoginOf(string user)
    {
        string path = Home.Combine($"{user}.properties");
        File.WriteAllLines(path, Kafka.ClientProperties(user).Select(static pair => $"{pair.Key}={pair.Value.Replace(@"\", @"\\").Replace("\n", @"\n")}"));
        return $"--command-config {path}";
    }

    private protected OnCall As(string user) => new(Kafka.BootstrapServers, LoginOf(user));

    private protected async Task<ToolResult> ApplyAsync(string text, string flags = "--yes", string owner = "kafka", string user = TestUser.Admin)
    {
        await File.WriteAllTextAsync(Home.Combine($"{owner}.yaml"), text);
        return await As(user).TryAsync($"apply {Home.Combine($"{owner}.yaml")} {flags}");
    }
}
