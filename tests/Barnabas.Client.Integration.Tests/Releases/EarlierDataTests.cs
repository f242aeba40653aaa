using System.IO.Hashing;
using System.Text;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Testing;

namespace Barnabas.Client.Integration.Tests.Releases;

/// <summary>Data opens, whole: today's broker finds every record, group, offset and setting in the directories that earlier releases left.</summary>
public sealed class EarlierDataTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Theory]
    [MemberData(nameof(EarlierData.Archives), MemberType = typeof(EarlierData))]
    public async Task Data_of_an_earlier_release_opens_whole(string archive)
    {
        using var data = EarlierData.Unpack(archive);
        await using var kafka = await KafkaCluster.StartAsync(("log.dirs", data.LogDirectory), ("log.retention.ms", "-1"), ("offsets.retention.minutes", "5256000"));
        await CheckAsync(kafka, data.Expected);

        // Whatever this start wrote, the next one reads.
        await kafka.RestartAsync();
        await CheckAsync(kafka, data.Expected);
    }

    private static async Task CheckAsync(KafkaCluster kafka, Expectation expected)
    {
        var topics = expected.Configs.Keys.Union(expected.Topics.Keys.Select(static name => PartitionOf(name).Topic));
        var listed = (await kafka.Admin.ListTopicsAsync()).Where(static topic => !topic.IsInternal);
        Assert.Equal(topics.Order(), listed.Select(static topic => topic.Name).Order());
        foreach (var (name, partition) in expected.Topics)
        {
            await CheckRecordsAsync(kafka, PartitionOf(name), partition);
        }

        foreach (var (group, offsets) in expected.Groups)
        {
            var committed = (await kafka.Admin.ListConsumerGroupOffsetsAsync(group)).ToDictionary(static pair => pair.Key, static pair => pair.Value.Value?.Offset);
            Assert.Equal(offsets.ToDictionary(static pair => PartitionOf(pair.Key), static pair => (long?)pair.Value), committed);
        }

        Assert.Equal(expected.Groups.Keys.Order(), (await kafka.Admin.ListGroupsAsync()).Select(static group => group.GroupId).Order());
        foreach (var (topic, settings) in expected.Configs)
        {
            var resource = new ConfigResource(ConfigResourceType.Topic, topic);
            var described = (await kafka.Admin.DescribeConfigsAsync([resource]))[resource].Value;
            Assert.Equal(settings, described.Entries.Values.Where(static entry => entry.Source == ConfigSource.DynamicTopic).ToDictionary(static entry => entry.Name, static entry => entry.Value!));
        }
    }

    private static async Task CheckRecordsAsync(KafkaCluster kafka, TopicPartition partition, ExpectedPartition expected)
    {
        await using var consumer = kafka.CreateConsumer<string?, string?>();
        Assert.Equal(expected.LogStart, (await consumer.BeginningOffsetsAsync([partition]))[partition]);
        Assert.Equal(expected.End, (await consumer.EndOffsetsAsync([partition]))[partition]);
        consumer.Assign([partition]);
        consumer.SeekToBeginning([partition]);
        using var bound = new CancellationTokenSource(Bound);
        List<ConsumerRecord<string?, string?>> records = [];
        while (await consumer.PositionAsync(partition, bound.Token) < expected.End)
        {
            records.AddRange(await consumer.PollAsync(Bound, bound.Token));
        }

        if (expected.Records is { } count)
        {
            Assert.Equal(count, records.Count);
            Assert.Equal(expected.CrcOfAll, Crc(records.Select(static record => $"{record.Offset}|{record.Key ?? "-"}|{record.Value ?? "~"}|{record.Timestamp}")));
        }
        else
        {
            var last = records.GroupBy(static record => record.Key!).Select(static key => key.Last()).Where(static record => record.Value is not null);
            Assert.Equal(expected.LastValueOfEachKeyCrc, Crc(last.OrderBy(static record => record.Key, StringComparer.Ordinal).Select(static record => $"{record.Key}={record.Value}")));
        }
    }

    private static long Crc(IEnumerable<string> parts)
    {
        var crc = new Crc32();
        foreach (string part in parts)
        {
            crc.Append(Encoding.UTF8.GetBytes(part));
        }

        return crc.GetCurrentHashAsUInt32();
    }

    private static TopicPartition PartitionOf(string name)
    {
        int dash = name.LastIndexOf('-');
        return new(name[..dash], int.Parse(name[(dash + 1)..]));
    }
}
