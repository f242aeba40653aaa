using Barnabas.Client;
using Barnabas.Client.Consuming;

namespace Barnabas.Testing.Tests.Clusters;

/// <summary>The procedure of <c>docs/operate/file-backups.md</c>: the directories of stopped nodes are copied, and later put back.</summary>
public sealed class BackupTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public async Task Restored_cluster_is_as_it_was_at_the_backup(int brokers, bool killed)
    {
        using TemporaryDirectory backup = new();
        // A restarted cluster waits for the sessions of its former brokers to expire.
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(brokers, ("broker.session.timeout.ms", "1500"), ("broker.heartbeat.interval.ms", "300"));
        await kafka.CreateTopicAsync("orders");
        await ProduceAndCommitAsync(kafka, "before");

        await (killed ? kafka.KillAsync() : kafka.StopAsync());
        foreach (KafkaNode node in kafka.Nodes)
        {
            TemporaryDirectory.Copy(node.DataDirectory, Path.Combine(backup.Path, $"{node.Id}"));
        }

        await kafka.StartAgainAsync();
        await ProduceAndCommitAsync(kafka, "after");
        (await kafka.Admin.DeleteTopicsAsync(["orders"])).EnsureSuccess();

        await kafka.StopAsync();
        foreach (KafkaNode node in kafka.Nodes)
        {
            Directory.Delete(node.DataDirectory, recursive: true);
            TemporaryDirectory.Copy(Path.Combine(backup.Path, $"{node.Id}"), node.DataDirectory);
        }

        await kafka.StartAgainAsync();
        await using var consumer = kafka.CreateConsumer<string, string>("billing");
        Assert.Equal(1, (await consumer.CommittedAsync([Orders]))[Orders].Offset);
        consumer.Assign([Orders]);
        consumer.Seek(Orders, 0);
        Assert.Equal("before", Assert.Single(await consumer.PollAsync(Bound)).Value);
        Assert.Equal(1, await ProduceAndCommitAsync(kafka, "restored"));
    }

    /// <returns>The record's offset.</returns>
    private static async Task<long> ProduceAndCommitAsync(KafkaCluster kafka, string value)
    {
        await using var producer = kafka.CreateProducer<string, string>();
        long offset = (await producer.SendAsync(new("orders", "alice", value))).Offset;
        await using var consumer = kafka.CreateConsumer<string, string>("billing");
        await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [Orders] = new(offset + 1) });
        return offset;
    }
}
