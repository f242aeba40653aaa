using Barnabas.Broker.Backups;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Metadata;
using Barnabas.Protocol.Records;

namespace Barnabas.Tools.Tests.Restoring;

[Slow]
public sealed class DamagedPackTests
{
    private static readonly TopicPartition First = new("plain", 0);
    private static readonly TopicPartition Second = new("plain", 1);

    [Fact]
    public async Task Wrong_bytes_of_the_right_size_fail_the_restore_and_leave_no_node_that_starts()
    {
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "1000"));
        await site.Kafka.CreateTopicAsync("plain", 1);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        foreach (string key in new[] { "before", "victim", "after" })
        {
            await LostCluster.SendAsync(producer, First, key);
            await site.NextPointAsync();
        }

        await site.LoseDisksAsync();
        string pack = Assert.Single(site.Files("*.pack"), static path => File.ReadAllText(path).Contains("victim"));
        File.WriteAllBytes(pack, [1, .. File.ReadAllBytes(pack)[1..]]);

        string error = (await site.RestoreAsync(1, "--cluster-id new --force --accept-loss")).Failed().Error;
        Assert.Contains(Path.GetFileName(pack), error);
        site.Kafka.Node(1).ClusterId = "new";
        var refusal = await Assert.ThrowsAsync<BrokerStartException>(() => site.Kafka.StartAgainAsync());
        Assert.Contains("restore has not finished", refusal.Message);

        File.Delete(pack);
        await site.RestoreAllAsync("newer", "--accept-loss");
        await site.Kafka.StartAgainAsync();
        Assert.Equal([(0, "before"), (2, "after")], await site.ReadAsync(First));
        Assert.Contains("a new --cluster-id, --force and --accept-loss", error);
    }

    [Fact]
    public async Task Offsets_whose_abort_marker_is_lost_do_not_commit_with_a_later_transaction()
    {
        await using var site = await LostCluster.StartAsync(1, ("offsets.topic.num.partitions", "1"));
        await site.Kafka.CreateTopicAsync("plain", 2);
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        await BeginAsync(First);
        await payer.AbortTransactionAsync();
        await BeginAsync(Second);
        await payer.CommitTransactionAsync();

        // The next transaction waits for the marker of the last. Left open, it would delay the producer's disposal.
        await BeginAsync(Second);
        await payer.AbortTransactionAsync();
        var topic = new SavedTopic("plain", site.Kafka.Broker.Image.Topics.Find("plain")!.Id, new Dictionary<string, string>(), []);
        await site.Kafka.Node(1).StopAsync();
        string log = Path.Combine(site.Kafka.DataDirectory, $"{TopicName.ConsumerOffsets}-0", $"{0:D20}.log");
        var batches = SavedBatches.Each(File.ReadAllBytes(log)).ToList();
        batches.RemoveAt(batches.FindIndex(static batch => new RecordBatchHeader(batch.Span).Attributes.IsControl));

        var replay = new StateReplay(TopicName.ConsumerOffsets);
        foreach (ReadOnlyMemory<byte> batch in batches)
        {
            var header = new RecordBatchHeader(batch.Span);
            replay.Add(new PackRange(Guid.Empty, 0, 1, header.BaseOffset, header.NextOffset), batch);
        }

        SavedOffsets saved = Assert.Single(replay.ToOffsets(commits: [], [topic]).Groups);
        Assert.Equal([Second.Partition], saved.Offsets.Select(static offset => offset.Partition));

        Task BeginAsync(TopicPartition partition)
        {
            payer.BeginTransaction();
            var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [partition] = new(1, "") };
            return payer.SendOffsetsToTransactionAsync(offsets, new ConsumerGroupMetadata("billing"));
        }
    }
}
