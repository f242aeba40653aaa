using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Metrics;
using Barnabas.Protocol.Errors;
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
    private readonly Instrument _produces;
    private readonly Instrument _fetches;
    private readonly Counter<long> _replicatedIn;
    private readonly Counter<long> _replicatedOut;

    /// <summary>Set once a console has asked for the traffic.</summary>
    private volatile bool _isWatched;

    public TrafficMetrics(Instruments instruments, PartitionTable partitions)
    {
        _partitions = partitions;
        _bytesIn = instruments.Totals(Prefix + "bytesin", "Bytes appended as the leader.", () => Observe(static totals => totals.BytesIn));
        _messagesIn = instruments.Totals(Prefix + "messagesin", "Records appended as the leader.", () => Observe(static totals => totals.MessagesIn));
        _bytesOut = instruments.Totals(Prefix + "bytesout", "Bytes of records sent to consumers.", () => Observe(static totals => totals.BytesOut));
        _produces =
            instruments.Totals(Prefix + "totalproducerequests", "Writes to a partition, appended or refused.", () => Observe(static totals => totals.Produces));
        instruments.Totals(
            Prefix + "failedproducerequests", "Writes to a partition that were answered with an error.", () => Observe(static totals => totals.FailedProduces));
        _fetches = instruments.Totals(Prefix + "totalfetchrequests", "Partitions in fetch responses.", () => Observe(static totals => totals.Fetches));
        instruments.Totals(
            Prefix + "failedfetchrequests", "Partitions with an error in fetch responses.", () => Observe(static totals => totals.FailedFetches));
        _replicatedIn = instruments.Counter(Prefix + "replicationbytesin", "Bytes copied from leaders.");
        _replicatedOut = instruments.Counter(Prefix + "replicationbytesout", "Bytes of records sent to followers.");
    }

    public bool CountsFetches => _isWatched || _bytesOut.Enabled || _fetches.Enabled || _replicatedOut.Enabled;

    public void OnAppended(Guid topicId, int bytes, long records)
    {
        if (_isWatched || _bytesIn.Enabled || _messagesIn.Enabled || _produces.Enabled)
        {
            var totals = Of(topicId);
            Interlocked.Add(ref totals.BytesIn, bytes);
            Interlocked.Add(ref totals.MessagesIn, records);
            Interlocked.Increment(ref totals.Produces);
        }
    }

    public void OnProduced(ProduceResponse response)
    {
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.PartitionResponses)
            {
                if (partition.ErrorCode != ErrorCode.None && _partitions.FindTopic(topic.Name, topic.TopicId) is { } hosted)
                {
                    // These two come after the append, which has counted the write.
                    var totals = Of(hosted.Id);
                    Interlocked.Add(ref totals.Produces, partition.ErrorCode is ErrorCode.RequestTimedOut or ErrorCode.NotEnoughReplicasAfterAppend ? 0 : 1);
                    Interlocked.Increment(ref totals.FailedProduces);
                }
            }
        }
    }

    public void OnCopied(int bytes) => _replicatedIn.Add(bytes);

    public void OnFetched(FetchResponse response, bool byFollower)
    {
        foreach (var topic in response.Responses)
        {
            long bytes = 0, failed = 0;
            foreach (var partition in topic.Partitions)
            {
                bytes += Math.Max(partition.Records.Length, 0);
                failed += partition.ErrorCode == ErrorCode.None ? 0 : 1;
            }

            if (byFollower)
            {
                _replicatedOut.Add(bytes);
            }

            if (_partitions.FindTopic(topic.Topic, topic.TopicId) is { } hosted)
            {
                var totals = Of(hosted.Id);
                Interlocked.Add(ref totals.BytesOut, byFollower ? 0 : bytes);
                Interlocked.Add(ref totals.Fetches, topic.Partitions.Count);
                Interlocked.Add(ref totals.FailedFetches, failed);
            }
        }
    }

    public void OnFetched(ShareFetchResponse response)
    {
        foreach (var topic in response.Responses)
        {
            if (_partitions.FindTopic("", topic.TopicId) is { } hosted)
            {
                Interlocked.Add(ref Of(hosted.Id).BytesOut, topic.Partitions.Sum(static partition => (long)partition.Records.Length));
            }
        }
    }

    public void Report(Inspection inspection)
    {
        if (inspection.Query.WithTraffic)
        {
            _isWatched = true;
            inspection.Figures.BytesIn = _topics.Sum(static topic => topic.Value.BytesIn);
            inspection.Figures.BytesOut = _topics.Sum(static topic => topic.Value.BytesOut);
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
        public long Produces;
        public long FailedProduces;
        public long Fetches;
        public long FailedFetches;
    }
}
