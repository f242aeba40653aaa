using System.Text;
using Barnabas.Client.Sharing;
using Barnabas.Client.Sharing.Sessions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Tests.Sharing;

/// <summary>
/// A fake cluster with the topic "jobs", all of which is assigned to any member. By default fetches find nothing and acknowledgements succeed. Its clock runs,
/// and a test can move it forward.
/// </summary>
internal sealed class ScriptedQueue : IAsyncDisposable
{
    public const int LockMs = 600_000;

    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    public ScriptedQueue(int brokers = 1, int partitions = 1)
    {
        Cluster = new(Time, brokers);
        TopicId = Cluster.AddTopic("jobs", partitions).Id;
        Cluster.On<ShareGroupHeartbeatRequest>(request => new ShareGroupHeartbeatResponse
        {
            MemberEpoch = request.MemberEpoch < 0 ? -1 : 7,
            HeartbeatIntervalMs = 20,
            Assignment = request.SubscribedTopicNames is null
                ? null
                : new() { TopicPartitions = [new() { TopicId = TopicId, Partitions = [.. Enumerable.Range(0, partitions)] }] },
        });
        Cluster.On<ShareFetchRequest>(
            request => FakeReply.After(TimeSpan.FromMilliseconds(Math.Min(request.MaxWaitMs, 20)), FakeReply.Answer(Fetched(request))));
        Cluster.On<ShareAcknowledgeRequest>(static request => Acknowledged(request));
    }

    public RunningTime Time { get; } = new(TimeProvider.System);

    public FakeCluster Cluster { get; }

    public Guid TopicId { get; }

    /// <summary>Every acknowledged range so far, such as <c>0-2 Accept</c>, whichever request carried it.</summary>
    public string[] Acknowledgements => [.. Cluster.Requests.SelectMany(static request => RangesOf(request.Body))];

    /// <summary>A batch whose values are their offsets.</summary>
    public static byte[] Batch(params long[] offsets)
    {
        using var builder = new RecordBatchBuilder(new() { BaseOffset = offsets[0] });
        foreach (long offset in offsets)
        {
            builder.AppendAt(offset, 1000, null, Encoding.UTF8.GetBytes($"{offset}"));
        }

        return builder.ToArray();
    }

    public static ShareFetchResponse.PartitionData Data(byte[] records, params (long First, long Last, short Count)[] acquired) => new()
    {
        Records = new(records),
        AcquiredRecords = [.. acquired.Select(static range =>
            new ShareFetchResponse.AcquiredRecords { FirstOffset = range.First, LastOffset = range.Last, DeliveryCount = range.Count })],
    };

    public static ShareAcknowledgeResponse Acknowledged(ShareAcknowledgeRequest request, ErrorCode error = ErrorCode.None) => new()
    {
        Responses = request.Topics.ConvertAll(topic => new ShareAcknowledgeResponse.ShareAcknowledgeTopicResponse
        {
            TopicId = topic.TopicId,
            Partitions = topic.Partitions.ConvertAll(
                one => new ShareAcknowledgeResponse.PartitionData { PartitionIndex = one.PartitionIndex, ErrorCode = error }),
        }),
    };

    /// <summary>Confirms the acknowledgements of the request, and adds the data of a partition.</summary>
    public ShareFetchResponse Fetched(ShareFetchRequest request, ShareFetchResponse.PartitionData? data = null)
    {
        List<ShareFetchResponse.PartitionData> partitions = data is null ? [] : [data];
        partitions.AddRange(request.Topics.SelectMany(static topic => topic.Partitions).Where(one => one.PartitionIndex != data?.PartitionIndex)
            .Select(static one => new ShareFetchResponse.PartitionData { PartitionIndex = one.PartitionIndex, Records = new(Array.Empty<byte>()) }));
        return new() { AcquisitionLockTimeoutMs = LockMs, Responses = [new() { TopicId = TopicId, Partitions = partitions }] };
    }

    /// <summary>The next fetch acquires the offsets from 0 on.</summary>
    public void Offer(int records, short deliveryCount = 1) =>
        Offer(Data(Batch([.. Enumerable.Range(0, records).Select(static offset => (long)offset)]), (0, records - 1, deliveryCount)));

    public void Offer(ShareFetchResponse.PartitionData data) => Cluster.Next<ShareFetchRequest>(request => Fetched(request, data));

    public KafkaShareConsumer<string?, TValue> Subscribe<TValue>(ShareConsumerOptions? options = null)
    {
        var consumer = new KafkaShareConsumer<string?, TValue>((options ?? new()) with
        {
            GroupId = "workers",
            BootstrapServers = Cluster.BootstrapServers,
            Dialer = Cluster.Dialer,
            Time = Time,
            Logging = NullLoggerFactory.Instance,
            RetryBackoffMs = 5,
            RetryBackoffMaxMs = 20,
            // Moving the clock past a lock's duration must not end requests or connections.
            RequestTimeoutMs = 100 * LockMs,
            ConnectionsMaxIdleMs = -1,
        });
        consumer.Subscribe(["jobs"]);
        return consumer;
    }

    public Task AcknowledgedAsync(string range) => Poll.UntilAsync($"{range} is sent", Bound, () => Acknowledgements.Contains(range));

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    private static IEnumerable<string> RangesOf(object request) => request switch
    {
        ShareFetchRequest fetch => fetch.Topics.SelectMany(static topic => topic.Partitions).SelectMany(static one => one.AcknowledgementBatches)
            .Select(static batch => Show(batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes)),
        ShareAcknowledgeRequest sent => sent.Topics.SelectMany(static topic => topic.Partitions).SelectMany(static one => one.AcknowledgementBatches)
            .Select(static batch => Show(batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes)),
        _ => [],
    };

    private static string Show(long first, long last, List<sbyte> types) => $"{first}-{last} {(AcknowledgeType)types.Single()}";
}
