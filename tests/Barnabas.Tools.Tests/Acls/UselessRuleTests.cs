using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Acls;

public sealed class UselessRuleTests
{
    [Fact]
    public async Task The_chart_refuses_a_deny_that_would_deny_nothing()
    {
        const string Release = """
            {"name":"kafka", "namespace":"shop", "clusterDomain":"invalid", "clusterId":"ZXZlcnlkYXktZmF1bHRzLg", "controllers":1,
             "acls":[{"user":"reports", "topic":"payroll*", "operations":["Write"], "deny":true}]}
            """;

        string error = (await OurTool.RunAsync("kubernetes", ["prepare", "--next", Release])).Failed().Error;

        Assert.Contains("User:reports and 'payroll*'", error);
        Assert.Contains("set prefixed: true", error);
    }

    [Fact]
    public async Task A_subject_as_keytool_prints_it_is_refused_with_its_spelling()
    {
        string[] words = ["--bootstrap-server", "localhost:1", "--add", "--deny-principal", "User:CN=alice, O=Shop", "--topic", "*"];

        Assert.Contains("Write User:CN=alice,O=Shop.", (await OurTool.RunAsync("acls", words)).Error);
    }

    [Fact]
    public async Task An_odd_allow_rule_blocks_no_upgrade()
    {
        const string Release = """
            {"name":"kafka", "namespace":"shop", "clusterDomain":"invalid", "clusterId":"ZXZlcnlkYXktZmF1bHRzLg", "controllers":1,
             "acls":[{"user":"CN=*.example.com", "topic":"orders", "operations":["Read"]},
                     {"user":"reports", "group":"reports*", "operations":["Read"]}]}
            """;

        var result = await OurTool.RunAsync("kubernetes", ["prepare", "--next", Release]);

        Assert.Contains("There is no earlier release", Assert.Single(result.Succeeded().Lines));
    }

    [Fact]
    public async Task Kafkas_tools_store_such_rules_with_a_warning()
    {
        await using var kafka = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [new TestUser("reports").Reads("orders")] });
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "admin");
        File.WriteAllLines(file, kafka.ClientProperties().Select(static pair => $"{pair.Key}={pair.Value}"));
        string login = $"--bootstrap-server {kafka.BootstrapServers} --command-config {file}";

        var acl = await OurTool.RunAsync("acls", $"{login} --add --deny-principal User:reports --topic payroll*");
        var quota = await OurTool.RunAsync("configs", $"{login} --alter --client app-* --add-config producer_byte_rate=1");

        Assert.StartsWith("WARN In payroll*, * is only a character", acl.Succeeded().Error);
        Assert.StartsWith("WARN In a quota, * is only a character", quota.Succeeded().Error);
        await kafka.UntilAsync(
            async _ => (await kafka.Admin.DescribeAclsAsync(new AclFilter { ResourceName = "payroll*" })).Length == 1, "the ACL is stored");
    }
}
