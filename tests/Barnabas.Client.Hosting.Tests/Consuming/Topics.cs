using System.Globalization;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Testing;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>Fills and inspects the topics of a test.</summary>
internal static class Topics
{
    /// <summary>Sends the numbers from <paramref name="first"/> on as values. The key is the number modulo <paramref name="keys"/>.</summary>
    public static async Task FillAsync(this KafkaCluster kafka, string topic, int count, int keys = 1, int first = 0)
    {
        await using var producer = kafka.CreateProducer<string, string>();
        await Task.WhenAll(Enumerable.Range(first, count).Select(i => producer.SendAsync(new(topic, $"{i % keys}", $"{i}")))).WaitAsync(Cluster.Bound);
    }

    public static int Number(this ConsumerRecord<string, string> record) => int.Parse(record.Value, CultureInfo.InvariantCulture);

    public static async Task<string?> SettingAsync(this KafkaCluster kafka, string topic, string key) =>
        (await kafka.Admin.DescribeConfigsAsync([ConfigResource.Topic(topic)])).Values.Single().Value.Find(key)?.Value;

    public static async Task<long?> CommittedAsync(this KafkaCluster kafka, string group, string topic, int partition = 0) =>
        (await kafka.Admin.ListConsumerGroupOffsetsAsync(group)).TryGetValue(new(topic, partition), out var found) && found.IsSuccess
            ? found.Value?.Offset
            : null;

    public static Task CommittedIsAsync(this KafkaCluster kafka, string group, string topic, long offset) =>
        Poll.UntilAsync($"{group} has committed {topic}@{offset}", Cluster.Bound, async () => await kafka.CommittedAsync(group, topic) == offset);

    /// <summary>The committed records of partition 0, once there are at least <paramref name="count"/>.</summary>
    public static async Task<List<ConsumerRecord<string, TValue>>> ReadAsync<TValue>(this KafkaCluster kafka, string topic, int count)
    {
        await using var consumer = kafka.CreateConsumer<string, TValue>(
            new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([new(topic, 0)]);
        List<ConsumerRecord<string, TValue>> records = [];
        using var bound = new CancellationTokenSource(Cluster.Bound);
        while (records.Count < count || consumer.CurrentLag(new(topic, 0)) != 0)
        {
            records.AddRange(await consumer.PollAsync(TimeSpan.FromMilliseconds(20), bound.Token));
        }

        return records;
    }
}
