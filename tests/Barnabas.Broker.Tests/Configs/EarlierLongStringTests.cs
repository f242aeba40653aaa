using Barnabas.Broker.DynamicConfigs;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Testing;
using Alteration = Barnabas.Client.Administration.Configs.ConfigAlteration;
using ConfigResource = Barnabas.Client.Administration.Configs.ConfigResource;
using ConfigResourceType = Barnabas.Client.Administration.Configs.ConfigResourceType;

namespace Barnabas.Broker.Tests.Configs;

/// <summary>Earlier releases stored strings above 32,767 bytes. Their data opens whole, and an operator can find and remove such a string.</summary>
public sealed class EarlierLongStringTests
{
    private const string Throttled = "leader.replication.throttled.replicas", Session = "consumer.session.timeout.ms";

    private static readonly string Long = new('x', 40_000);
    private static readonly string Replicas = string.Join(',', Enumerable.Range(0, 6000).Select(static partition => $"{partition}:1"));
    private static readonly ConfigResource Orders = ConfigResource.Topic("orders"), Brokers = new(ConfigResourceType.Broker, "");

    private static readonly ConfigRecord[] Settings =
    [
        new() { ResourceType = (sbyte)ConfigResourceType.Topic, ResourceName = "orders", Name = Throttled, Value = Replicas },
        new() { ResourceType = (sbyte)ConfigResourceType.Broker, Name = Long, Value = "1" },
        new() { ResourceType = (sbyte)ConfigResourceType.Group, ResourceName = Long, Name = Session, Value = "50000" },
    ];

    [Fact]
    public async Task Settings_survive_a_snapshot_and_can_be_seen_and_deleted()
    {
        await using var kafka = await KafkaCluster.StartAsync(("metadata.log.max.record.bytes.between.snapshots", "100000"));
        await kafka.CreateTopicAsync("orders");
        await kafka.KillAsync();
        string metadata = Path.Combine(kafka.DataDirectory, "__cluster_metadata-0");
        Append(metadata, Settings.Select(static setting => ((byte[]?)null, MetadataRecordCodec.Encode(new(setting, 0)))));

        await kafka.StartAgainAsync();
        Assert.Null(await AlterAsync(kafka, Orders, Alteration.Set("retention.ms", "1000")));
        await Wait.UntilAsync(() => Task.FromResult(Directory.GetFiles(metadata, "*.checkpoint").Any(static file => new FileInfo(file).Length > 3 * Long.Length)));
        await kafka.RestartAsync();
        Assert.Equal(Replicas, kafka.Broker.Image.Configurations.OfTopic("orders")[Throttled]);

        Assert.Matches(@"^0:1,1:1,.*\.\.\.40889-bytes-.*,5999:1$", (await DescribeAsync(kafka, Orders)).Find(Throttled)!.Value);
        string key = (await DescribeAsync(kafka, Brokers)).Entries.Keys.Single(static name => name.Contains("...40000-bytes-", StringComparison.Ordinal));
        ConfigResource group = Assert.Single(await kafka.Admin.ListConfigResourcesAsync([ConfigResourceType.Group]));
        Assert.Equal("50000", (await DescribeAsync(kafka, group)).Find(Session)!.Value);
        Assert.Equal(ErrorCode.InvalidConfig, await AlterAsync(kafka, group, Alteration.Set(Session, "55000")));

        Assert.Null(await AlterAsync(kafka, Orders, Alteration.Delete(Throttled)));
        Assert.Null(await AlterAsync(kafka, Brokers, Alteration.Delete(key)));
        Assert.Null(await AlterAsync(kafka, group, Alteration.Delete(Session)));
        await kafka.RestartAsync();
        Assert.All(ImageWriter.Write(kafka.Broker.Image), static record => Assert.InRange(MetadataRecordCodec.Encode(record).Length, 0, 1000));
    }

    [Fact]
    public void Each_long_setting_is_warned_about()
    {
        LogLines log = new();
        MetadataDelta delta = new(MetadataImage.Empty);
        Array.ForEach(Settings, delta.Replay);
        delta.Replay(new ConfigRecord { ResourceType = (sbyte)ConfigResourceType.Topic, ResourceName = "orders", Name = "retention.ms", Value = "1" });

        new LongSettingWarnings(log).OnMetadataChange(new(delta, delta.Apply(MetadataImage.Empty.Provenance)));

        Assert.Equal(Settings.Length, log.Texts.Count);
        Assert.Contains(log.Texts, static text => text.StartsWith($"The setting {Throttled} of Topic 'orders' has a name or value above 32767 bytes", StringComparison.Ordinal));
        Assert.All(log.Texts, static text => Assert.InRange(text.Length, 0, 1000));
    }

    [Fact]
    public async Task Member_with_a_long_rack_is_loaded_with_its_group()
    {
        await using var kafka = await KafkaCluster.StartAsync(("offsets.topic.num.partitions", "1"));
        await kafka.CreateTopicAsync("orders");
        (await kafka.Admin.AlterConsumerGroupOffsetsAsync("sound", new Dictionary<Client.TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(7) })).EnsureSuccess();
        await kafka.KillAsync();
        Append(
            Path.Combine(kafka.DataDirectory, "__consumer_offsets-0"),
            [(
                Encode(ConsumerGroupMemberMetadataKey.RecordType, new ConsumerGroupMemberMetadataKey { GroupId = "billing", MemberId = "first" }),
                Encode(0, new ConsumerGroupMemberMetadataValue { RackId = Long, ClassicMemberMetadata = null }))]);

        await kafka.StartAgainAsync();

        Assert.Equal(7, (await kafka.Admin.ListConsumerGroupOffsetsAsync("sound"))[new("orders", 0)].Value?.Offset);
        Assert.Equal(StringLimit.Shorten(Long), Assert.Single((await kafka.Admin.DescribeConsumerGroupsAsync(["billing"]))["billing"].Value.Members).RackId);

        static byte[] Encode(short prefix, IMessage message)
        {
            using MessageWriter writer = new() { LongStrings = LongStrings.Keep };
            writer.WriteInt16(prefix);
            message.Encode(writer, 0);
            return writer.WrittenSpan.ToArray();
        }
    }

    /// <summary>Adds a batch to the only segment of a log.</summary>
    internal static void Append(string directory, IEnumerable<(byte[]? Key, byte[] Value)> records)
    {
        string segment = Directory.GetFiles(directory, "*.log").Single();
        ReadOnlySpan<byte> rest = File.ReadAllBytes(segment);
        while (new RecordBatchHeader(rest).SizeInBytes < rest.Length)
        {
            rest = rest[new RecordBatchHeader(rest).SizeInBytes..];
        }

        RecordBatchHeader last = new(rest);
        using RecordBatchBuilder builder = new(new() { BaseOffset = last.NextOffset, PartitionLeaderEpoch = last.PartitionLeaderEpoch });
        foreach (var (key, value) in records)
        {
            builder.Append(last.MaxTimestamp, key is null ? default(ReadOnlyMemory<byte>?) : key, value);
        }

        File.AppendAllBytes(segment, builder.ToArray());
    }

    private static async Task<ConfigDescription> DescribeAsync(KafkaCluster kafka, ConfigResource resource) => (await kafka.Admin.DescribeConfigsAsync([resource]))[resource].Value;

    private static async Task<ErrorCode?> AlterAsync(KafkaCluster kafka, ConfigResource resource, Alteration alteration) =>
        (await kafka.Admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<Alteration>> { [resource] = [alteration] }))[resource].Error?.Code;
}
