using System.Collections.Concurrent;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Elections;

/// <summary>Tells the controller and <c>barnabas why</c> what the replicas of leaderless partitions hold.</summary>
internal sealed partial class ElectionsPart : BackgroundPart
{
    private const int MaxExplainedPartitions = 100;

    /// <summary>A broker that is starting is unfenced before it listens.</summary>
    private const int MaxQuietFailures = 5;

    private readonly int _brokerId;
    private readonly MetadataPart _metadata;
    private readonly PartitionTable _partitions;
    private readonly LogManager _logs;
    private readonly PeerQuestions _peers;
    private readonly OnceAMinute _warnings;
    private readonly ILogger _logger;

    /// <summary>The brokers that are being asked. The controller repeats its questions meanwhile.</summary>
    private readonly ConcurrentDictionary<int, bool> _asked = [];

    /// <summary>How often in a row each broker has failed to answer.</summary>
    private readonly ConcurrentDictionary<int, int> _failures = [];

    public ElectionsPart(NodeContext node, MetadataPart metadata, PartitionTable partitions, LogManager logs, PeerQuestions peers)
        : base(node.NewTasks(node.Logging.CreateLogger<ElectionsPart>()))
    {
        _brokerId = node.Id;
        _metadata = metadata;
        _partitions = partitions;
        _logs = logs;
        _peers = peers;
        _warnings = new OnceAMinute(node.Time);
        _logger = node.Logging.CreateLogger<ElectionsPart>();
        metadata.Source.Survey.Reporter = Report;
        node.History.ElectionStatus = ExplainAsync;
        node.Checks.Add("the elections", CheckAsync);
    }

    private void Report(IReadOnlyList<LogQuestion> questions)
    {
        foreach (var ofBroker in questions.GroupBy(static question => question.BrokerId))
        {
            if (!Tasks.IsStopping && _asked.TryAdd(ofBroker.Key, true))
            {
                Tasks.Start("reporting logs for an election", () => ReportAsync(ofBroker));
            }
        }
    }

    private async Task ReportAsync(IGrouping<int, LogQuestion> ofBroker)
    {
        try
        {
            _metadata.Source.Survey.Add(await Tasks.UntilStopping(AnswerAsync(ofBroker)).ConfigureAwait(false));
        }
        finally
        {
            _asked.TryRemove(ofBroker.Key, out _);
        }
    }

    private async Task<List<LogReport>> AnswerAsync(IGrouping<int, LogQuestion> ofBroker)
    {
        if (ofBroker.Key == _brokerId)
        {
            return [.. from question in ofBroker let log = OwnLog(question) where log is not null select new LogReport(question, log)];
        }

        var peer = new PeerLogs(_peers, ofBroker.Key);
        var reports = await peer.AskAsync(ofBroker, _metadata.Image().Topics).ConfigureAwait(false);
        int failures = peer.Problem is null ? 0 : _failures.GetValueOrDefault(ofBroker.Key) + 1;
        _failures[ofBroker.Key] = failures;
        if (peer.Problem is { } problem && failures > MaxQuietFailures && _warnings.TryPass())
        {
            LogUnanswered(ofBroker.Key, problem);
        }

        return reports;
    }

    /// <summary>Returns null until the replica is in the question's epoch, in which it appends nothing. Touches no disk.</summary>
    private ReplicaLog? OwnLog(LogQuestion question)
    {
        if (_partitions.FindReplica(question.TopicId, question.Partition, out var replica) == ErrorCode.KafkaStorageError)
        {
            bool isGone = _logs.Directories.All(static directory => directory.IsOnline)
                && _metadata.Image().Topics.Find(question.TopicId) is { } topic
                && _logs.Get(new TopicPartition(topic.Name, question.Partition)) is null;
            return isGone ? ReplicaLog.Gone : ReplicaLog.Unreadable;
        }

        if (replica is null || replica.LeaderEpoch != question.LeaderEpoch)
        {
            return null;
        }

        var log = replica.Log;
        long end = log.LogEndOffset;
        var epochs = from entry in log.Epochs.Entries where entry.StartOffset < end select (entry.Epoch, entry.StartOffset);
        return new ReplicaLog(end, log.DroppedEnd is { } dropped ? [(dropped.Epoch, end - 1)] : [.. epochs.TakeLast(ReplicaLog.MaxEpochs)])
        {
            DeletedBelow = log.DeletedBelow,
            Deletion = MissedDeletions.KnownTo(replica),
            EmptiedInEpoch = log.Retention.Notes.EmptiedInEpoch,
            IsDamaged = log.Damage.From is not null,

            // Losing the leader has raised the epoch.
            Covered = [.. _logs.Absent.CoveredBy(log, question.LeaderEpoch - 1).Take(ReplicaLog.MaxCovered)],
        };
    }

    private async Task CheckAsync(Inspection inspection)
    {
        if (!inspection.Query.IsForCluster)
        {
            return;
        }

        MetadataImage image = _metadata.Image();
        foreach (var (id, candidates) in await CompareAsync(image, image.Topics.ById.Values, index: -1).ConfigureAwait(false))
        {
            inspection.Awaited[id] = candidates.AreAllLost
                ? $"{candidates.Awaited()}. To give up the records instead, run `{Candidates.ForcedElection(id.Topic, id.Index)}`"
                : candidates.Awaited();
        }
    }

    private async Task<List<(int Partition, string Text)>> ExplainAsync(HistoryQuery query)
    {
        MetadataImage image = _metadata.Image();
        TopicImage[] topics = image.Topics.Find(query.Name) is { } topic ? [topic] : [];
        var compared = await CompareAsync(image, topics, query.Partition).ConfigureAwait(false);
        return [.. from partition in compared from text in partition.Candidates.DescribeWait() select (partition.Id.Index, text)];
    }

    /// <summary>Asks the replicas anew, because the controller may be another process, or Apache Kafka. The index -1 means all.</summary>
    private async Task<List<(PartitionName Id, Candidates Candidates)>> CompareAsync(
        MetadataImage image, IEnumerable<TopicImage> topics, int index)
    {
        var all = from topic in topics
                  from found in topic.Partitions.Index()
                  where found.Item.Leader == PartitionRegistration.NoLeader && (index < 0 || index == found.Index)
                  select (Topic: topic, found.Index, State: found.Item);
        var leaderless = all.Take(MaxExplainedPartitions).ToList();
        var questions = from one in leaderless
                        from broker in one.State.Replicas.Select(image.Cluster.Broker)
                        where broker is { Fenced: false }
                        group new LogQuestion(one.Topic.Id, one.Index, one.State.LeaderEpoch, broker.Id, broker.Epoch) by broker.Id;
        var logs = (await Task.WhenAll(questions.Select(AnswerAsync)).ConfigureAwait(false))
            .SelectMany(static reports => reports)
            .ToDictionary(static one => (one.Question.TopicId, one.Question.Partition, one.Question.BrokerId), static one => one.Log);
        return leaderless.ConvertAll(one => (
            new PartitionName(one.Topic.Name, one.Index),
            new Candidates(image, one.Topic, one.Index, replica => logs.GetValueOrDefault((one.Topic.Id, one.Index, replica)))));
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "An election needs to know what the logs of broker {Broker} hold, but {Problem}. This broker keeps retrying on the "
            + "inter-broker listener, where it needs the Read permission on the topics")]
    private partial void LogUnanswered(int broker, string problem);
}
