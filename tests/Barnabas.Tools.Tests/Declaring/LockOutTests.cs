using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Images;
using Barnabas.Operations.Declaring;
using Barnabas.Testing;
using Barnabas.Tools.Declaring;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Declaring;

/// <summary>No plan takes a login or a right that cannot be given back.</summary>
[Slow]
public sealed class LockOutTests : PipelineTests
{
    private const string Rights = "acls: [{ user: ci, cluster: true, operations: [All], host: 'HOST' }]";

    [Theory]
    [InlineData("mechanisms: [SCRAM-SHA-512]")]
    [InlineData("mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512]")]
    [InlineData("iterations: 8192")]
    public async Task Other_credentials_need_the_password(string change)
    {
        await ByHandAsync("configs --alter --user shop --add-config SCRAM-SHA-256=[password=first-secret]");
        MetadataImage before = Image;

        Assert.Contains("need the user's password", (await ApplyAsync($"users: {{ shop: {{ {change} }} }}", Forced)).Failed().Error);
        Assert.Same(before.Scram, Image.Scram);

        Assert.Contains("user shop", (await ApplyAsync($"users: {{ shop: {Password.Replace(" }", $", {change} }}")} }}")).Succeeded().Out);
        (await ApplyAsync($"users: {{ shop: {{ {change} }} }}", "--dry-run")).Succeeded();
    }

    [Fact]
    public async Task The_caller_may_limit_its_rights_only_to_its_own_address()
    {
        (await ApplyAsync(Rights.Replace("HOST", "*"), user: "ci")).Succeeded();

        Assert.Contains("from User:ci", (await ApplyAsync(Rights.Replace("HOST", "192.0.2.7"), Forced, user: "ci")).Failed().Error);
        (await ApplyAsync(Rights.Replace("HOST", "127.0.0.1"), Forced, user: "ci")).Succeeded();
        (await ApplyAsync(Rights.Replace("HOST", "*"), Forced, user: "ci")).Succeeded();
    }

    [Fact]
    public async Task A_caller_who_cannot_make_all_changes_makes_none()
    {
        await ByHandAsync("acls --add --allow-principal User:review --operation AlterConfigs --cluster");
        MetadataImage before = Image;

        Assert.Contains("needs Alter on the cluster", (await ApplyAsync("users: { shop: {} }", user: "review")).Failed().Error);
        Assert.Same(before.Configurations, Image.Configurations);
    }

    [Theory]
    [InlineData("127.0.0.1", "user: ci, operations: [Alter], host: 192.0.2.7", false)]
    [InlineData("127.0.0.1", "user: ci, operations: [Alter], host: 127.0.0.0/8", true)]
    [InlineData("127.0.0.1", "user: '*', operations: [DescribeConfigs]", true)]
    [InlineData(null, "user: ci, operations: [Alter], host: 192.0.2.7", true)]
    [InlineData(null, "user: other, operations: [All]", false)]
    [InlineData(null, "user: node, operations: [ClusterAction]", true)]
    public void A_denial_is_refused_if_it_can_hit_the_caller_or_the_nodes(string? host, string denial, bool isRefused)
    {
        var files = new ClusterFiles([new ClusterSource("kafka.yaml", $"acls: [{{ {denial}, cluster: true, deny: true }}]")]);
        var state = new ClusterState { Acls = [Allowing("ci"), Allowing("node")] };
        var caller = new Caller { Principal = "User:ci", Host = host, NodeUsers = { ["node"] = false } };
        var planned = new FilePlan(files, givenOwner: null, state, caller, static (_, _) => true);

        Assert.Equal(isRefused, new LockOuts(planned, matchesRanges: true).Find().Any());

        static AclBinding Allowing(string user) => new(AclResourceType.Cluster, "kafka-cluster", $"User:{user}", AclOperation.All);
    }

    [Fact]
    public async Task No_file_deletes_or_changes_the_user_of_the_nodes()
    {
        Dictionary<string, string> settings = new()
        {
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,BROKERS:SASL_PLAINTEXT,CONTROLLERS:PLAINTEXT",
            ["sasl.enabled.mechanisms"] = "SCRAM-SHA-512",
            ["sasl.mechanism.inter.broker.protocol"] = "SCRAM-SHA-512",
            ["listener.name.brokers.scram-sha-512.sasl.jaas.config"] =
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=node password=\"node-secret\";",
        };
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 2, InMemoryDisk = true, Configuration = settings });
        var person = new OnCall(kafka.BootstrapServers);
        const string Apply = $"apply - --owner kafka {Forced}";
        await person.RunAsync("configs --alter --user node --add-config SCRAM-SHA-512=[password=node-secret]");
        await kafka.CreateTopicAsync("barrier");
        await person.RunAsync(Apply, "users: { node: {}, shop: {} }");

        Assert.DoesNotContain("node", await person.RunAsync("export"));
        Assert.Contains("The nodes log in", (await person.TryAsync(Apply, $"users: {{ node: {Password} }}")).Failed().Error);
        Assert.Contains("keep   user node", await person.RunAsync(Apply, "users: {}"));
        Assert.Equal(["node"], (await kafka.Admin.DescribeUserScramCredentialsAsync(["node"])).EnsureSuccess().Keys);
    }
}
