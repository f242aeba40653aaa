using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Recovery;

/// <summary>
/// Collects what the replicas of leaderless partitions hold. A broker that answers questions, a reporter, does so for its
/// own logs and for those of brokers that do not. So the controller connects to nobody. Not replicated: a new controller
/// asks again. Owned by the controller's loop.
/// </summary>
internal sealed class LogSurvey(WaitingPartitions waiting)
{
    /// <summary>Whether a broker is a reporter. It is absent until its first heartbeat.</summary>
    private readonly Dictionary<int, bool> _isReporter = [];

    /// <summary>The last result of <see cref="HasReporterForAll"/>, and what it depends on besides the reporters.</summary>
    private (ClusterImage? Cluster, FeaturesImage? Features, bool Result) _hasReporter;

    /// <summary>Rises with everything that the survey learns.</summary>
    public long Revision { get; private set; }

    public void Clear()
    {
        _isReporter.Clear();
        _hasReporter = default;
        waiting.Restart();
    }

    /// <summary>Takes in a broker's heartbeat. <paramref name="reports"/> is null if the broker is no reporter.</summary>
    public void Receive(MetadataImage image, int brokerId, IReadOnlyList<LogReport>? reports)
    {
        bool isReporter = reports is not null;
        if (!_isReporter.TryGetValue(brokerId, out bool wasReporter) || wasReporter != isReporter)
        {
            _isReporter[brokerId] = isReporter;
            _hasReporter = default;
            waiting.AddNewsOfBroker(brokerId);
            Revision++;
        }

        if (reports is not [_, ..] || !waiting.HasAny(image))
        {
            return;
        }

        foreach (var (question, log) in reports)
        {
            if (waiting.Find(question.TopicId, question.Partition, question.LeaderEpoch) is { } partition
                && partition.Replicas.Contains(question.BrokerId)
                && image.Cluster.Broker(question.BrokerId) is { } broker && broker.Epoch == question.BrokerEpoch)
            {
                Receive(partition, broker, log);
            }
        }
    }

    /// <summary>Returns the open questions for a reporter. An unreadable log is asked for again, because it may come back.</summary>
    public List<LogQuestion> QuestionsFor(MetadataImage image, int reporter)
    {
        if (!waiting.HasAny(image))
        {
            return [];
        }

        bool isFirst = !_isReporter.Any(other => other.Value && other.Key < reporter && image.Cluster.IsActive(other.Key));
        var asked = from broker in image.Cluster.Brokers.Values
                    where !broker.Fenced && (broker.Id == reporter || !_isReporter.GetValueOrDefault(broker.Id, !image.Features.UsesZooKeeper))
                    orderby broker.Id != reporter
                    select (Broker: broker, Partitions: waiting.UnreportedBy(image, broker));
        var open = asked.Where(static one => one.Partitions.Count > 0).ToArray();
        return [.. Questions(isRepeated: false).Concat(Questions(isRepeated: true)).Take(SurveyField.MaxEntries)];

        IEnumerable<LogQuestion> Questions(bool isRepeated) => open.SelectMany(one =>
            from partition in one.Partitions
            where (isFirst || partition.Replicas.Contains(reporter)) && (partition.LogOf(one.Broker) is not null) == isRepeated
            select new LogQuestion(partition.TopicId, partition.Index, partition.LeaderEpoch, one.Broker.Id, one.Broker.Epoch));
    }

    /// <summary>Whether somebody can report the logs of any partition. A broker that has sent no heartbeat yet may be a reporter.</summary>
    public bool HasReporterForAll(MetadataImage image)
    {
        if (!ReferenceEquals(_hasReporter.Cluster, image.Cluster) || !ReferenceEquals(_hasReporter.Features, image.Features))
        {
            bool result = image.Features.UsesZooKeeper
                ? image.Features.Migration == MigrationState.ZooKeeper && _isReporter.ContainsValue(true)
                : image.Cluster.Brokers.Values.Any(broker => !broker.Fenced && MayReport(broker.Id));
            _hasReporter = (image.Cluster, image.Features, result);
        }

        return _hasReporter.Result;
    }

    /// <summary>Whether there are logs to compare, and somebody who can report them.</summary>
    public bool CanCompare(MetadataImage image, PartitionRegistration partition) =>
        partition.Replicas.Length != 1 && (HasReporterForAll(image) || HasOwnReporter(image, partition));

    public Candidates CandidatesOf(MetadataImage image, TopicImage topic, int index)
    {
        PartitionRegistration partition = topic.Partitions[index];
        WaitingPartition? reports = waiting.Find(topic.Id, index, partition.LeaderEpoch);
        return new Candidates(image, topic, index, replica => reports?.LogOf(image.Cluster.Broker(replica)));
    }

    private bool MayReport(int brokerId) => _isReporter.GetValueOrDefault(brokerId, true);

    private bool HasOwnReporter(MetadataImage image, PartitionRegistration partition) =>
        !image.Features.UsesZooKeeper && partition.Replicas.Any(replica => image.Cluster.Broker(replica) is not null && MayReport(replica));

    private void Receive(WaitingPartition partition, BrokerRegistration broker, ReplicaLog log)
    {
        ReplicaLog? known = partition.LogOf(broker);
        if (known?.End == log.End)
        {
            return;
        }

        if (known is { IsReadable: true } && !log.IsReadable)
        {
            waiting.ReopenReportsOf(broker.Id);
        }

        partition.Report(broker.Id, broker.Epoch, log);
        waiting.AddNews(partition);
        Revision++;
    }
}
