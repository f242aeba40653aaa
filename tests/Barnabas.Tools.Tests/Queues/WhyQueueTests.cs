using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Clusters;
using Barnabas.Client.Sharing;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.History;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Queues;

[Slow]
public sealed class WhyQueueTests
{
    private const string Group = "mailers";

    [Fact]
    public async Task Any_broker_names_the_record_that_holds_a_queue_up()
    {
        await using var cluster = await KafkaCluster.StartAsync(3);
        await StartQueueAsync(cluster, "mail", 150, ("share.partition.max.record.locks", "100"), ("share.record.lock.duration.ms", "60000"));
        await UntilToldAsync(cluster, $"group {Group}", "mail-0: the lag is 150, 0 in flight, and the group has no members");

        await using var consumer = Join(cluster, "mail", "red\e[31m");
        await foreach (var delivery in consumer.ReadAllAsync().Take(100).Where(static delivery => delivery.Record.Offset != 0))
        {
            delivery.Accept();
        }

        await consumer.CommitAsync();
        const string Holder =
            @"offset 0 holds the queue up .* is held by member \S+ \(client red\\u001b\[31m at 127.0.0.1\) in delivery 1; its lock expires in";
        int leader = (await cluster.LeaderAsync(new("mail", 0))).Id;
        await using var client = new ClusterClient(new AdminOptions { BootstrapServers = cluster.BootstrapServers }, new Random(1));
        await client.RequireBrokersAsync(default);
        foreach (var node in cluster.Nodes)
        {
            using var answer = await client.AskAsync(
                node.Id, ApiKey.DescribeCluster, static _ => new HistoryQuery(HistoryKind.Queues, "").ToRequest(), default);
            var queue = Assert.Single(HistoryReport.Of(answer.Response)!.Queues);
            Assert.Equal((Group, leader, 1, true), (queue.Group, queue.Leader, queue.Acquired, queue.IsFull));
        }

        string told = await UntilToldAsync(cluster, $"group {Group}", $"broker {leader} +mail-0: the lag is 51, 1 in flight");
        Assert.Matches(Holder, told);
        Assert.DoesNotContain('\e', told);
        await UntilToldAsync(cluster, "partition mail-0", $"mail-0: share group {Group}: {Holder}");
    }

    [Fact]
    public async Task A_dead_letter_that_cannot_be_written_is_explained_within_the_users_rights()
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Users =
            [
                new TestUser("both").Reads("mail", Group),
                new TestUser("topic").May(AclOperation.Describe, AclResourceType.Topic, "mail"),
                new TestUser("group").May(AclOperation.Describe, AclResourceType.Group, Group),
            ],
        });
        await StartQueueAsync(cluster, "mail", 1, ("errors.deadletterqueue.topic.name", "dlq.mail"));
        await UntilToldAsync(cluster, $"group {Group} {As("admin")}", "dead letters need share.version");
        (await OurTool.RunAsync("features", $"--bootstrap-server {cluster.BootstrapServers} {As("admin")} upgrade --feature share.version=2")).Succeeded();
        await using var consumer = Join(cluster, "mail", "worker");
        (await consumer.ReadAllAsync().FirstAsync()).Reject();

        string told = await UntilToldAsync(cluster, $"group {Group} {As("admin")}", "dead letters cannot be written.*dlq.mail");
        Assert.Contains("1 dead letter waiting", told);
        Assert.Contains("offset 0, waits to be written as a dead letter", told);
        var listed = (await OurTool.RunAsync("jobs", $"list --bootstrap-server {cluster.BootstrapServers} {As("admin")}")).Succeeded();
        Assert.Contains("mailers has 1 dead letter waiting to be written", listed.Error);
        Assert.DoesNotContain("No job keeps failing", listed.Out);
        told = await UntilToldAsync(cluster, $"topic mail {As("both")}", "dead letters cannot be written.*DescribeConfigs");
        Assert.DoesNotContain("dlq.mail", told);
        Assert.DoesNotContain(Group, await UntilToldAsync(cluster, $"topic mail {As("topic")}", "was created"));
        Assert.DoesNotContain("mail-0", await UntilToldAsync(cluster, $"group {Group} {As("group")}", ""));

        await cluster.CreateTopicAsync("dlq.mail", 1, ("errors.deadletterqueue.group.enable", "true"));
        told = await UntilToldAsync(cluster, $"group {Group} {As("admin")}", "the lag is 0, 0 in flight, 1 dead letter written");
        Assert.DoesNotContain("cannot be written, and are retried", told);
        Assert.Contains("mail-0: dead-lettered the record at offset 0: rejected by a consumer", told);
        Assert.DoesNotContain("mail-0", await UntilToldAsync(cluster, $"group {Group} {As("group")}", ""));

        string As(string user)
        {
            string file = Path.Combine(cluster.DataDirectory, $"{user}.properties");
            File.WriteAllLines(file, cluster.ClientProperties(user).Select(static property => $"{property.Key}={property.Value}"));
            return $"--command-config {file}";
        }
    }

    private static async Task StartQueueAsync(KafkaCluster cluster, string topic, int records, params (string Key, string Value)[] settings)
    {
        await cluster.CreateTopicAsync(topic);
        await using var producer = cluster.CreateProducer<string?, string>();
        await Task.WhenAll(Enumerable.Range(0, records).Select(number => producer.SendAsync(new(topic, null, $"{number}"))));
        await cluster.ConfigureGroupAsync(Group, settings);
        (await cluster.Admin.AlterShareGroupOffsetsAsync(Group, new Dictionary<TopicPartition, long> { [new(topic, 0)] = 0 })).EnsureSuccess();
    }

    private static KafkaShareConsumer<string?, string> Join(KafkaCluster cluster, string topic, string client)
    {
        var consumer = cluster.CreateShareConsumer<string?, string>(
            new ShareConsumerOptions { GroupId = Group, ClientId = client, ShareAcquireMode = ShareAcquireMode.RecordLimit });
        consumer.Subscribe([topic]);
        return consumer;
    }

    private static async Task<string> UntilToldAsync(KafkaCluster cluster, string arguments, string pattern)
    {
        string told = "";
        arguments += $" --bootstrap-server {cluster.BootstrapServers}";
        await cluster.UntilAsync(async _ => Regex.IsMatch(told = (await OurTool.RunAsync("why", arguments)).Succeeded().Out, pattern), pattern);
        return told;
    }
}
