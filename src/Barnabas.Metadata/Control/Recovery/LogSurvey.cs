using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Recovery;

/// <summary>
/// Collects what the replicas of leaderless partitions hold. A broker that answers questions, a reporter, does so for its
/// own logs and for those of brokers that do not. So the controller connects to nobody. Not replicated: a new controller
/// asks again. Owned by the controller's loop.
/// </summary>
internal sealed class LogSurvey
{
    /// <summary>Whether a broker is a reporter. It is absent until its first heartbeat.</summary>
    private readonly Dictionary<int, bool> _isReporter = [];
    private readonly Dictionary<LogQuestion, ReplicaLog> _logs = [];
    private TopicsImage? _scanned;
    private List<(TopicImage Topic, int Index)> _leaderless = [];

    /// <summary>Rises with everything that the survey learns.</summary>
    public long Revision { get; private set; }

    public void Clear()
    {
        _isReporter.Clear();
        _logs.Clear();
    }

    /// <summary>Takes in a broker's heartbeat. <paramref name="reports"/> is null if the broker is no reporter.</summary>
    public void Receive(MetadataImage image, int brokerId, IReadOnlyList<LogReport>? reports)
    {
        bool isReporter = reports is not null;
        if (!_isReporter.TryGetValue(brokerId, out bool wasReporter) || wasReporter != isReporter)
        {
            _isReporter[brokerId] = isReporter;
            Revision++;
        }

        foreach (var (question, log) in reports ?? [])
        {
            if (IsCurrent(image, question) && _logs.GetValueOrDefault(question)?.End != log.End)
            {
                _logs[question] = log;
                Revision++;
            }
        }
    }

    /// <summary>Returns the open questions for a reporter. An unreadable log is asked for again, because it may come back.</summary>
    public List<LogQuestion> QuestionsFor(MetadataImage image, int reporter)
    {
        bool isFirst = !_isReporter.Any(other => other.Value && other.Key < reporter && image.Cluster.IsActive(other.Key));
        var open = from leaderless in Leaderless(image)
                   let replicas = leaderless.Topic.Partitions[leaderless.Index].Replicas
                   where isFirst || replicas.Contains(reporter)
                   from replica in replicas
                   where (replica == reporter || !_isReporter.GetValueOrDefault(replica, !image.Features.UsesZooKeeper))
                       && image.Cluster.Broker(replica) is { Fenced: false }
                   let question = QuestionOf(image, leaderless.Topic, leaderless.Index, replica)
                   where _logs.GetValueOrDefault(question) is not { IsReadable: true }
                   orderby _logs.ContainsKey(question), replica != reporter
                   select question;
        return [.. open.Take(SurveyField.MaxEntries)];
    }

    /// <summary>
    /// Whether there are logs to compare, and somebody who can report them. A broker that has sent no heartbeat yet may be
    /// a reporter.
    /// </summary>
    public bool CanCompare(MetadataImage image, PartitionRegistration partition)
    {
        if (partition.Replicas.Length == 1)
        {
            return false;
        }

        if (image.Features.UsesZooKeeper)
        {
            return image.Features.Migration == MigrationState.ZooKeeper && _isReporter.ContainsValue(true);
        }

        return image.Cluster.Brokers.Values.Any(broker =>
            _isReporter.GetValueOrDefault(broker.Id, true) && (!broker.Fenced || partition.Replicas.Contains(broker.Id)));
    }

    public Candidates CandidatesOf(MetadataImage image, TopicImage topic, int index) =>
        new(image, topic, index, replica => _logs.GetValueOrDefault(QuestionOf(image, topic, index, replica)));

    /// <summary>The partitions that have several replicas and no leader, by name.</summary>
    public List<(TopicImage Topic, int Index)> Leaderless(MetadataImage image)
    {
        if (!ReferenceEquals(_scanned, image.Topics))
        {
            _scanned = image.Topics;
            _leaderless = Scan(image.Topics);
            foreach (LogQuestion question in _logs.Keys)
            {
                if (!IsCurrent(image, question))
                {
                    _logs.Remove(question);
                }
            }
        }

        return _leaderless;
    }

    private static List<(TopicImage Topic, int Index)> Scan(TopicsImage topics)
    {
        List<(TopicImage Topic, int Index)> found = [];
        foreach (TopicImage topic in topics.ById.Values)
        {
            for (int index = 0; index < topic.Partitions.Length; index++)
            {
                if (topic.Partitions[index] is { Leader: PartitionRegistration.NoLeader, Replicas.Length: > 1 })
                {
                    found.Add((topic, index));
                }
            }
        }

        return found.Count == 0 ? found : [.. found.OrderBy(static partition => partition.Topic.Name, StringComparer.Ordinal)];
    }

    private static LogQuestion QuestionOf(MetadataImage image, TopicImage topic, int index, int replica) =>
        new(topic.Id, index, topic.Partitions[index].LeaderEpoch, replica, image.Cluster.Broker(replica)?.Epoch ?? -1);

    private static bool IsCurrent(MetadataImage image, LogQuestion question) =>
        image.Topics.Partition(question.TopicId, question.Partition) is { Leader: PartitionRegistration.NoLeader } partition
        && partition.LeaderEpoch == question.LeaderEpoch
        && partition.Replicas.Contains(question.BrokerId)
        && image.Cluster.Broker(question.BrokerId)?.Epoch == question.BrokerEpoch;
}
