using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Kafka's BrokerTopicMetrics, counted per batch and only while there is a listener. A topic's series are removed with the topic. Thread-safe.
/// </summary>
internal sealed class TrafficMetrics
{
    private const string Prefix = "kafka.server.brokertopicmetrics.";

    private readonly ConcurrentDictionary<Guid, Totals> _topics = new();
    private readonly PartitionTable _partitions;
    private readonly Instrument _bytesIn;
    private readonly Instrument _messagesIn;
    private readonly Instrument _bytesOut;
    private readonly Counter<long> _replicatedIn;
    private readonly Counter<long> _replicatedOut;

    public TrafficMetrics(Instruments instruments, PartitionTable partitions)
    {
        _partitions = partitions;
        _bytesIn = instruments.Totals(Prefix + "bytesin", "Bytes appended as the leader.", () => Observe(static totals => totals.BytesIn));
        _messagesIn = instruments.Totals(Prefix + "messagesin", "Records appended as the leader.", () => Observe(static totals => totals.MessagesIn));
        _bytesOut = instruments.Totals(Prefix + "bytesout", "Bytes of records sent to consumers.", () => Observe(static totals => totals.BytesOut));
        _replicatedIn = instruments.Counter(Prefix + "replicationbytesin", "Bytes copied from leaders.");
        _replicatedOut = instruments.Counter(Prefix + "replicationbytesout", "Bytes of records sent to followers.");
    }

    public bool CountsFetches => _bytesOut.Enabled || _replicatedOut.Enabled;

    public void OnAppended(Guid topicId, int bytes, long records)
    {
        if (_bytesIn.Enabled || _messagesIn.Enabled)
        {
            var totals = Of(topicId);
            Interlocked.Add(ref totals.BytesIn, bytes);
            Interlocked.Add(ref totals.MessagesIn, records);
        }
    }

    public void OnCopied(int bytes) => _replicatedIn.Add(bytes);

    public void OnFetched(FetchResponse response, bool byFollower)
    {
        foreach (var topic in response.Responses)
        {
            long bytes = 0;
            foreach (var partition in topic.Partitions)
            {
                bytes += Math.Max(partition.Records.Length, 0);
            }

            if (byFollower)
            {
                _replicatedOut.Add(bytes);
            }
            else if (bytes > 0 && _partitions.FindTopic(topic.Topic, topic.TopicId) is { } hosted)
            {
                Interlocked.Add(ref Of(hosted.Id).BytesOut, bytes);
            }
        }
    }

    public void Forget(Guid topicId) => _topics.TryRemove(topicId, out _);

    private Totals Of(Guid topicId) => _topics.GetOrAdd(topicId, static _ => new());

    private IEnumerable<Measurement<long>> Observe(Func<Totals, long> read) =>
        _partitions.Topics.Select(topic => Instruments.Series(_topics.TryGetValue(topic.Id, out var totals) ? read(totals) : 0, "topic", topic.Name));

    private sealed class Totals
    {
        public long BytesIn;
        public long MessagesIn;
        public long BytesOut;
    }
}
