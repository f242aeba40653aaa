using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Tests.Processes;
using Snappier;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.HonestClients;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.LimitedNode;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>The loads of <see cref="HonestLoadTests"/> whose requests need most of the memory for work, or more.</summary>
internal static class RequestLoads
{
    private static readonly (string, string) LargeMessages = ("max.message.bytes", "104857600");

    /// <summary>Just below <c>socket.request.max.bytes</c>.</summary>
    public static async Task SendLargestAsync(HonestClients clients)
    {
        await clients.CreateAsync("largest", 1, LargeMessages);
        ProduceRequest request = Produce("largest", 0, 99 << 20);
        await clients.RunAsync(2, 1, async (connection, _) => RequireSuccess(await CallAsync(connection, request, 9)));
        var fetched = await CallAsync(await clients.ConnectAsync(), Fetch("largest", [0], 2), 12);
        Assert.Equal(request.TopicData[0].PartitionData[0].Records.Length, fetched.Responses[0].Partitions[0].Records.Length);
    }

    public static async Task SendBurstAsync(HonestClients clients)
    {
        await clients.CreateAsync("burst", 1);
        ProduceRequest request = Produce("burst", 0, 1_000_000);
        await clients.RunAsync(120, 120, async (connection, _) => RequireSuccess(await CallAsync(connection, request, 9)));
    }

    /// <summary>One record ends all polls at once.</summary>
    public static async Task PollAsync(HonestClients clients)
    {
        await clients.CreateAsync("news", 20);
        FetchRequest poll = Fetch("news", Enumerable.Range(0, 20), 1);
        poll.MinBytes = 1;
        poll.MaxWaitMs = 60_000;
        Task received = Task.WhenAll((await clients.ConnectAsync(3000)).Select(consumer => Poll.UntilAsync(
            "the record has arrived", Bound, async () => (await CallAsync(consumer, poll, 12)).Responses[0].Partitions[0].Records.Length > 0)));
        RequireSuccess(await CallAsync(await clients.ConnectAsync(), Produce("news", 0, 10_000), 9));
        await received;
    }

    /// <summary>A coordinator is asked about the partitions of the whole cluster, however few of them its node has.</summary>
    public static async Task AskForManyOffsetsAsync(HonestClients clients)
    {
        var topics = Enumerable.Range(0, 1000).Select(
            static i => new OffsetFetchRequest.OffsetFetchRequestTopic { Name = $"topic-{i}", PartitionIndexes = [.. Enumerable.Range(0, 100)] });
        var request = new OffsetFetchRequest { GroupId = "mirror", Topics = [.. topics] };
        var fetched = await RetryAsync(await clients.FindCoordinatorAsync(), request, 7, static response => response.ErrorCode);
        Assert.Equal(100_000, fetched.Topics.Sum(static topic => topic.Partitions.Count));
    }

    public static async Task ConvertAsync(HonestClients clients)
    {
        await clients.CreateAsync("converted", 1);
        RequireSuccess(await CallAsync(await clients.ConnectAsync(), Produce("converted", 0, 1_000_000), 9));
        await clients.RunAsync(120, 120, static (connection, _) => UntilLargeAsync(connection, Fetch("converted", [0], 1), 3));
    }

    /// <summary>A worker rejects a large record in each partition at once.</summary>
    public static async Task RejectAsync(HonestClients clients)
    {
        const int Partitions = 64;
        const sbyte Group = 32, Reject = 3;
        int[] all = [.. Enumerable.Range(0, Partitions)];
        Guid topic = await clients.CreateAsync("mail", Partitions);
        await clients.CreateAsync("dlq.mail", 1, ("errors.deadletterqueue.group.enable", "true"));
        KafkaConnection worker = await clients.FindCoordinatorAsync();
        var upgrade = new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "share.version", MaxVersionLevel = 2 }] };
        await RetryAsync(worker, upgrade, 2, static response => response.ErrorCode);
        List<IncrementalAlterConfigsRequest.AlterableConfig> configs =
        [
            new() { Name = "share.auto.offset.reset", Value = "earliest" },
            new() { Name = "errors.deadletterqueue.topic.name", Value = "dlq.mail" },
            new() { Name = "errors.deadletterqueue.copy.record.enable", Value = "true" },
        ];
        var alter = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = Group, ResourceName = "mail", Configs = configs }] };
        await RetryAsync(worker, alter, 1, static response => response.Responses[0].ErrorCode);
        RequireSuccess(await CallAsync(worker, Produce("mail", all, RecordBatchOptions.Default, new byte[1_000_000]), 9));
        var join = new ShareGroupHeartbeatRequest { GroupId = "mail", MemberId = "worker", SubscribedTopicNames = ["mail"] };
        await RetryAsync(worker, join, 1, static response => response.ErrorCode);

        var partitions = Array.ConvertAll(all, static index => new ShareFetchRequest.FetchPartition { PartitionIndex = index });
        var fetch = new ShareFetchRequest { GroupId = "mail", MemberId = "worker", MaxRecords = 500, BatchSize = 500, MaxWaitMs = 500 };
        fetch.Topics = [new() { TopicId = topic, Partitions = [.. partitions] }];
        HashSet<int> delivered = [];
        await Poll.UntilAsync("all records are delivered", Bound, async () =>
        {
            var fetched = (await CallAsync(worker, fetch, 1)).Responses.SelectMany(static one => one.Partitions);
            delivered.UnionWith(from one in fetched where one.AcquiredRecords is [.., { LastOffset: 1 }] select one.PartitionIndex);
            fetch.ShareSessionEpoch++;
            return delivered.Count == Partitions;
        });
        Array.ForEach(partitions, static one => one.AcknowledgementBatches = [new() { FirstOffset = 1, LastOffset = 1, AcknowledgeTypes = [Reject] }]);
        await CallAsync(worker, fetch, 1);

        foreach (int i in all)
        {
            await UntilLargeAsync(worker, Fetch("dlq.mail", [0], i + 1), 12);
        }
    }

    public static Task AuthorizeAsync(BrokerProcess node)
    {
        node.Set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        node.Set("super.users", "User:ANONYMOUS");
        return Task.CompletedTask;
    }

    public static async Task CreateAclsAsync(HonestClients clients, int perRequest)
    {
        const int Acls = 10_000;
        const sbyte Any = 1, Topic = 2, Literal = 3, Read = 3, Allow = 3;
        var acls = Enumerable.Range(0, Acls).Select(static i => new CreateAclsRequest.AclCreation
        {
            ResourceType = Topic,
            ResourceName = $"{i:D249}",
            ResourcePatternType = Literal,
            Principal = $"User:service-{i}",
            Host = "*",
            Operation = Read,
            PermissionType = Allow,
        });
        KafkaConnection admin = await clients.ConnectAsync();
        foreach (var some in acls.Chunk(perRequest))
        {
            var created = await CallAsync(admin, new CreateAclsRequest { Creations = [.. some] }, 3);
            Assert.Equal([ErrorCode.None], created.Results.Select(static result => result.ErrorCode).Distinct());
        }

        var all = new DescribeAclsRequest
        {
            ResourceTypeFilter = Any,
            ResourceNameFilter = null,
            PatternTypeFilter = Any,
            PrincipalFilter = null,
            HostFilter = null,
            Operation = Any,
            PermissionType = Any,
        };
        await Poll.UntilAsync("all ACLs are listed", Bound, async () => (await CallAsync(admin, all, 3)).Resources.Count == Acls, 1000);
    }

    public static async Task UploadSlowlyAsync(HonestClients clients)
    {
        await clients.CreateAsync("uploads", 1, LargeMessages);
        byte[][] pieces = [.. LargeRequests.Encode(Produce("uploads", 0, 10_000_000), 8).Chunk(25_000)];
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => UploadAsync())).WaitAsync(Bound), RequireSuccess);

        async Task<ProduceResponse> UploadAsync()
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, clients.Node.Process.Port);
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            foreach (byte[] piece in pieces)
            {
                await client.GetStream().WriteAsync(piece);
                await pace.WaitForNextTickAsync();
            }

            byte[] length = new byte[sizeof(int)];
            await client.GetStream().ReadExactlyAsync(length);
            byte[] response = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await client.GetStream().ReadExactlyAsync(response);
            return ProduceResponse.Decode(response.AsMemory(sizeof(int)), 8);
        }
    }

    public static async Task SendCompressedAsync(HonestClients clients)
    {
        await clients.CreateAsync("plain", 1, LargeMessages);
        await clients.CreateAsync("recompressed", 1, LargeMessages, ("compression.type", "lz4"));
        await clients.CreateAsync("compacted", 1, LargeMessages, ("cleanup.policy", "compact"), ("segment.ms", "1"));
        byte[] value = new byte[45_000_000];
        new Random(1).NextBytes(value.AsSpan(0, 4_000_000));
        var gzip = new RecordBatchOptions { Codec = CompressionCodec.Gzip };

        await SendAsync(AsOneSnappyBlock(Produce("plain", [0], RecordBatchOptions.Default, value)));
        ProduceRequest recompressed = Produce("recompressed", [0], gzip, value);
        await Task.WhenAll(SendAsync(recompressed), SendAsync(recompressed));
        await SendAsync(Produce("compacted", [0], gzip, new byte[1], value));
        await SendAsync(Produce("compacted", 0, 1));

        await using KafkaConnection consumer = await clients.Node.ConnectAsync();
        Assert.True(await IsOnlyTheValueAsync("recompressed"));
        await Poll.UntilAsync("the batch is compacted", Bound, () => IsOnlyTheValueAsync("compacted"));

        async Task SendAsync(ProduceRequest request)
        {
            await using KafkaConnection connection = await clients.Node.ConnectAsync();
            RequireSuccess(await CallAsync(connection, request, 9));
        }

        async Task<bool> IsOnlyTheValueAsync(string topic)
        {
            var batch = (await CallAsync(consumer, Fetch(topic, [0], 1), 12)).Responses[0].Partitions[0].Records.Memory;
            if (new RecordBatchHeader(batch.Span).RecordCount != 1)
            {
                return false;
            }

            using var records = BatchRecords.Open(batch, int.MaxValue);
            RecordIterator first = records.GetEnumerator();
            return first.MoveNext() && first.Current.ValueSpan.SequenceEqual(value);
        }
    }

    /// <summary>That is how librdkafka compresses a batch.</summary>
    private static ProduceRequest AsOneSnappyBlock(ProduceRequest request)
    {
        ProduceRequest.PartitionProduceData data = request.TopicData[0].PartitionData[0];
        ReadOnlySpan<byte> plain = data.Records.Memory.Span;
        byte[] batch = [.. plain[..RecordBatchHeader.Size], .. Snappy.CompressToArray(plain[RecordBatchHeader.Size..])];
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(RecordBatchHeader.BatchLengthOffset), batch.Length - RecordBatchHeader.LogOverhead);
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(RecordBatchHeader.AttributesOffset), (short)CompressionCodec.Snappy);
        RecordBatchStamp.RenewCrc(batch);
        data.Records = new RecordData(batch);
        return request;
    }
}
