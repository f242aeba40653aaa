using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using static Barnabas.Differential.Tests.Wire.ShareRequests;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>The records of a share group go from our broker to Apache Kafka 4.3 and back, and each broker compacts them before the other loads them.</summary>
public sealed class ShareGroupRecordsTests
{
    private const string Group = "queue", Topic = "jobs", OffsetsTopic = "__consumer_offsets";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task Each_broker_continues_the_compacted_group_of_the_other()
    {
        ApacheKafka.Require();
        Storm.Require();
        using TemporaryDirectory directory = new();
        Dictionary<string, string> settings = new() { ["offsets.topic.num.partitions"] = "1", ["log.cleaner.backoff.ms"] = "100" };
        Enable(settings);
        IReadOnlyList<KeyValuePair<string, string>> described = [];
        foreach (BrokerKind kind in (BrokerKind[])[BrokerTarget.Kind, BrokerKind.Apache, BrokerTarget.Kind])
        {
            await using BrokerProcess broker = new(kind, directory.Path, [.. settings.Select(static setting => (setting.Key, setting.Value))]);
            await broker.StartAsync();
            await using Peer peer = new(broker.Port);
            if (described is [])
            {
                await peer.ReusedTopicAsync(Topic, 2);
                await peer.AwaitStateAsync(Group, 0);
            }
            else
            {
                await peer.AwaitStateAsync(Group, 2);
                Assert.Equal(described, await DescribeAsync(peer));
                await SendAsync(peer, "a", -1);
                await SendAsync(peer, "b", -1);
                await DeleteAsync(peer);
            }

            await SendAsync(peer, "a", 0);
            await peer.AwaitStateAsync(Group, 2);
            foreach (var (member, epoch) in ((string, int)[])[("b", 0), ("c", 0), ("c", -1), ("a", 0), ("b", 0)])
            {
                await SendAsync(peer, member, epoch);
            }

            await CompactAsync(peer);
            described = await DescribeAsync(peer);
            await broker.StopAsync();
        }
    }

    private static async Task SendAsync(Peer peer, string member, int epoch) =>
        Assert.Equal(ErrorCode.None, (await peer.PrepareAsync(Heartbeat(Group, member, epoch, Topic), 1)).ErrorCode);

    private static async Task DeleteAsync(Peer peer) =>
        Assert.Equal(ErrorCode.None, (await peer.PrepareAsync(new DeleteGroupsRequest { GroupsNames = [Group] }, 2)).Results[0].ErrorCode);

    private static async Task<IReadOnlyList<KeyValuePair<string, string>>> DescribeAsync(Peer peer)
    {
        Transcript transcript = new();
        transcript.Add("group", await peer.PrepareAsync(new ShareGroupDescribeRequest { GroupIds = [Group] }, 1));
        return transcript.Lines;
    }

    /// <summary>Commits offsets, which rolls the log, until only one record is left of each key of the group.</summary>
    private static async Task CompactAsync(Peer peer)
    {
        List<IncrementalAlterConfigsRequest.AlterableConfig> eager =
            [new() { Name = "segment.ms", Value = "50" }, new() { Name = "min.cleanable.dirty.ratio", Value = "0" }];
        await peer.PrepareAsync(
            new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = OffsetsTopic, Configs = eager }] }, 1);
        await Poll.UntilAsync("the group's records are compacted", Bound, async () =>
        {
            await peer.PrepareAsync(new OffsetCommitRequest { GroupId = "other", Topics = [new() { Name = Topic, Partitions = [new()] }] }, 8);
            List<string> keys = await ShareKeysAsync(peer);
            return keys.Count > 0 && keys.Distinct().Count() == keys.Count;
        });
    }

    private static async Task<List<string>> ShareKeysAsync(Peer peer)
    {
        const int FirstShareType = 10;
        List<string> keys = [];
        FetchRequest.FetchPartition position = new() { PartitionMaxBytes = 1 << 20 };
        FetchRequest fetch = new() { ReplicaId = -1, Topics = [new() { Topic = OffsetsTopic, Partitions = [position] }] };
        while ((await peer.PrepareAsync(fetch, 12)).Responses[0].Partitions[0].Records.Memory is { IsEmpty: false } rest)
        {
            for (; !rest.IsEmpty; rest = rest[new RecordBatchHeader(rest.Span).SizeInBytes..])
            {
                position.FetchOffset = new RecordBatchHeader(rest.Span).LastOffset + 1;
                using var batch = BatchRecords.Open(rest, 1 << 20);
                foreach (var record in batch)
                {
                    if (record.KeySpan[1] >= FirstShareType)
                    {
                        keys.Add(Convert.ToHexString(record.KeySpan));
                    }
                }
            }
        }

        return keys;
    }
}
