using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Control.Recovery;

/// <summary>
/// Elects the leaders that have waited for the <see cref="LogSurvey"/>, and warns of the partitions that still wait.
/// Owned by the controller's loop.
/// </summary>
internal sealed class RecoveryControl(
    ControllerOptions options, PartitionRules rules, LogSurvey survey, PartitionIndex index, WaitingPartitions waiting, ElectionLog log)
{
    /// <summary>How long an election that may lose records waits for the reports of running replicas.</summary>
    public const int MaxReportWaitMs = 5000;

    private const int WarningIntervalMs = 60_000;
    private const int MaxPartitionsPerWarning = 10;

    private readonly PriorityQueue<WaitingPartition, long> _deadlines = new();

    /// <summary>The survey's revision that last led to no election.</summary>
    private long _reviewedRevision;
    private bool _hadReporterForAll;
    private bool _mayHaveOverdue;
    private long _nextWarningMs = long.MinValue;

    public LogSurvey Survey => survey;

    /// <summary>Forgets everything when this node becomes the active controller.</summary>
    public void Restart()
    {
        survey.Clear();
        _deadlines.Clear();
        _reviewedRevision = 0;
    }

    /// <summary>Adds to the outcome of a reporter's heartbeat the elections that its reports allow, and the next questions.</summary>
    public ControllerResult<BrokerHeartbeatResponse> AfterHeartbeat(
        MetadataImage image, int brokerId, ControllerResult<BrokerHeartbeatResponse> result, long nowMs)
    {
        if (!waiting.HasAny(image))
        {
            return result;
        }

        image = result.Records.Count > 0 ? index.Preview(image, result.Records) : image;
        if (survey.QuestionsFor(image, brokerId) is [_, ..] questions)
        {
            result.Reply.UnknownTaggedFields = SurveyField.Of(questions);
        }

        return _reviewedRevision == survey.Revision
            ? result
            : result with { Records = [.. result.Records, .. Review(image, nowMs)] };
    }

    /// <summary>Whether a requested election concerns a running replica that has yet to report its log.</summary>
    public bool AwaitsReports(MetadataImage image, ElectLeadersRequest request)
    {
        var named = request.TopicPartitions?.SelectMany(static topic => topic.Partitions.Select(index => (topic.Topic, index))).ToHashSet();
        return waiting.In(image).Any(partition =>
            index.Topic(partition.TopicId) is var topic
            && named?.Contains((topic.Name, partition.Index)) != false
            && rules.Change(image, topic, partition.Index).AwaitsReports);
    }

    /// <summary>Returns the elections that have become possible. Visits only partitions with news. Call this periodically.</summary>
    public List<VersionedRecord> Review(MetadataImage image, long nowMs)
    {
        log.SummarizeWhenDue(nowMs);
        while (_deadlines.TryPeek(out _, out long deadline) && deadline <= nowMs)
        {
            WaitingPartition due = _deadlines.Dequeue();
            due.IsTimed = false;
            waiting.AddNews(due);
        }

        if (_hadReporterForAll != survey.HasReporterForAll(image))
        {
            _hadReporterForAll = !_hadReporterForAll;
            waiting.AddNewsForAll();
        }

        List<VersionedRecord> records = [];
        Func<int, bool> isActive = image.Cluster.IsActive;
        foreach (WaitingPartition partition in waiting.TakeNews(image))
        {
            if (!partition.Replicas.Any(isActive))
            {
                partition.DeadlineMs = null;
            }
            else if (Elect(image, partition, nowMs) is { } election)
            {
                // Records may fail to be written, and then have to be decided again.
                waiting.AddNews(partition);
                records.Add(election);
            }
        }

        WarnWhenDue(image, nowMs);
        _reviewedRevision = records.Count == 0 ? survey.Revision : 0;
        return records;
    }

    private VersionedRecord? Elect(MetadataImage image, WaitingPartition partition, long nowMs)
    {
        partition.DeadlineMs ??= nowMs + MaxReportWaitMs;
        PartitionChange change = rules.Change(image, index.Topic(partition.TopicId), partition.Index);
        change.IsOverdue = nowMs >= partition.DeadlineMs;
        if (change.Build() is { } election && change.Leader != PartitionRegistration.NoLeader)
        {
            return election;
        }

        _mayHaveOverdue |= change.IsOverdue;
        if (!change.IsOverdue && !partition.IsTimed)
        {
            partition.IsTimed = true;
            _deadlines.Enqueue(partition, partition.DeadlineMs.Value);
        }

        return null;
    }

    private void WarnWhenDue(MetadataImage image, long nowMs)
    {
        if (!_mayHaveOverdue || nowMs < _nextWarningMs)
        {
            return;
        }

        // After a review, only the partitions that it has elected have news.
        WaitingPartition[] overdue = [.. waiting.In(image).Where(partition => partition.DeadlineMs <= nowMs && !partition.HasNews)];
        _mayHaveOverdue = overdue.Length > 0;
        if (!_mayHaveOverdue)
        {
            return;
        }

        _nextWarningMs = nowMs + WarningIntervalMs;
        var byName = overdue.OrderBy(partition => index.Topic(partition.TopicId).Name, StringComparer.Ordinal)
            .ThenBy(static partition => partition.Index);
        foreach (WaitingPartition partition in byName.Take(MaxPartitionsPerWarning))
        {
            Candidates candidates = survey.CandidatesOf(image, index.Topic(partition.TopicId), partition.Index);
            options.Warn($"{candidates.Name} has no leader, and {string.Join("; ", candidates.DescribeWait())}");
        }

        if (overdue.Length > MaxPartitionsPerWarning)
        {
            options.Warn($"{overdue.Length} partitions wait for a leader in all. barnabas topics --describe "
                + "--unavailable-partitions lists them, and barnabas why explains each");
        }
    }
}
