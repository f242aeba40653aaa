using System.Text.RegularExpressions;
using Barnabas.Testing;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Clusters;

/// <summary>An export as a step of a migration, judged by Apache Kafka's tools.</summary>
public sealed class ExportTests
{
    [Fact]
    public async Task An_export_of_Apache_Kafka_gives_an_empty_cluster_the_same_topics_users_quotas_and_acls()
    {
        ApacheKafka.Require("4.4");
        using var home = new TemporaryDirectory();
        await using var apache = new ApacheCluster { Version = "4.4" };
        await apache.InitializeAsync();
        await using var ours = await KafkaCluster.StartAsync(
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"), ("super.users", "User:ANONYMOUS"));
        string file = home.Combine("kafka.yaml");
        await File.WriteAllTextAsync(home.Combine("password"), "shop-secret");
        await File.WriteAllTextAsync(file, $$"""
            teams: { shop: { users: [shop], reads: [stock.levels], quota: { producer_byte_rate: 10MB } } }
            users: { shop: { password: '${directory:{{home.Path}}:password}' } }
            topics:
              - { name: shop.orders, partitions: 3, config: { retention.ms: 30d, cleanup.policy: "compact,delete", min.insync.replicas: 1 } }
              - { name: "no", config: { min.cleanable.dirty.ratio: 0.250, min.insync.replicas: 1 } }
            acls:
              - { user: "CN=ann,O=shop", group: "a b: c", operations: [Read, Describe], deny: true, host: 192.0.2.1 }
              - { principal: "Group:ops", cluster: true, operations: [Describe], force: true }
            quotas:
              - { user: "<default>", clientId: app, config: { request_percentage: 12.5 } }
              - { ip: 192.0.2.1, config: { connection_creation_rate: 5 } }
            """);
        (await OurTool.RunAsync("apply", $"{file} --yes {apache.LogIn()}")).Succeeded();
        (await OurTool.RunAsync("apply", $"{file} --dry-run {apache.LogIn()}")).Succeeded();
        await File.AppendAllTextAsync(file, "\ntopicRules: { all: protected=true }");
        Assert.Contains("Apache Kafka", (await OurTool.RunAsync("apply", $"{file} --yes {apache.LogIn()}")).Failed().Error);

        await File.WriteAllTextAsync(file, (await OurTool.RunAsync("export", apache.LogIn())).Succeeded().Out);
        (await OurTool.RunAsync("apply", $"{file} --dry-run {apache.LogIn()}")).Succeeded();
        (await OurTool.RunAsync("apply", $"{file} --yes --bootstrap-server {ours.BootstrapServers}")).Succeeded();

        (string Tool, string Flags)[] listings =
        [
            ("topics", "--describe --exclude-internal"), ("acls", "--list"), ("configs", "--describe --entity-type topics"),
            ("configs", "--describe --entity-type users"), ("configs", "--describe --entity-type users --entity-type clients"),
            ("configs", "--describe --entity-type ips"),
        ];
        foreach (var (tool, flags) in listings)
        {
            Assert.Equal(await ListAsync(tool, flags, apache.BootstrapServers), await ListAsync(tool, flags, ours.BootstrapServers));
        }
    }

    /// <summary>Without ids, placement, and the brokers' own defaults, which are no part of an export.</summary>
    private static async Task<string[]> ListAsync(string tool, string flags, string servers)
    {
        var result = await ApacheTool.RunAsync("4.3", tool, OurTool.Words($"{flags} --bootstrap-server {servers}"), "");
        var lines = result.Succeeded().Lines.Select(static line => Regex.Replace(line, @"TopicId: \S+|Leader: .*|synonyms=.*|Configs: .*", ""));
        Assert.NotEmpty(lines);
        return [.. lines.Order(StringComparer.Ordinal)];
    }
}
