using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming;

/// <summary>
/// <c>enable.auto.commit</c>: commits the records that the application has finished with, every <c>auto.commit.interval.ms</c> and before partitions are given
/// up. When the application polls, it has finished with the records of earlier polls, unless it stores their offsets itself. For the application's thread.
/// </summary>
internal sealed class AutoCommit(
    ConsumerOptions options,
    Assignment assignment,
    StoredOffsets stored,
    BackgroundCommits commits,
    FirstCommits firstCommits,
    Func<MemberIdentity> member,
    ILogger logger)
{
    /// <summary>Workers may be busy with the first records for this many intervals, and at least for this long, before they store an offset.</summary>
    private const long FirstStoreIntervals = 5, MinFirstStoreMs = 30_000;

    private readonly bool _isOn = options.EnableAutoCommit && options.GroupId is not null;

    /// <summary>
    /// Partitions whose offsets the application has committed itself since it last asked for records. An automatic commit leaves these offsets alone.
    /// </summary>
    private readonly HashSet<TopicPartition> _committed = [];

    /// <summary>The records of the last poll, until the application has finished with them. Enumerated only at a disposal.</summary>
    private IEnumerable<(TopicPartition Partition, int TopicIdHash, Position Start)> _unfinished = [];
    private Task _last = Task.CompletedTask;
    private long _nextMs = options.Time.MonotonicMs + options.AutoCommitIntervalMs;
    private long? _firstRecordMs;
    private bool _hasReportedUnusedStore;
    private bool _isDisposing;

    /// <summary>Milliseconds until the next automatic commit.</summary>
    public long DueInMs => _isOn ? Math.Max(1, _nextMs - options.Time.MonotonicMs) : long.MaxValue;

    /// <summary>The application commits itself. Returns a copy of the offsets to commit, which no automatic commit will replace with older ones.</summary>
    /// <param name="offsets">Null for the positions of all partitions, or for their stored offsets if the application stores them.</param>
    public Dictionary<TopicPartition, OffsetAndMetadata> OnCommit(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? offsets)
    {
        if (offsets is null && stored.IsOn)
        {
            ReportUnusedStore();
            return StoredToCommit();
        }

        // At a disposal, the caller is a rebalance listener, which cannot know whether the last records were handled.
        var copy = offsets is not null ? assignment.WithTopicIds(offsets) : _isDisposing ? Finished() : assignment.Positions();
        if (stored.IsOn)
        {
            stored.Forget(copy.Keys);
        }
        else
        {
            _committed.UnionWith(copy.Keys);
        }

        firstCommits.OnCommit(copy.Keys);
        return copy;
    }

    /// <summary>The application polls for records, so it has finished with the previous ones.</summary>
    public void OnAsked()
    {
        _unfinished = [];
        if (_committed.Count > 0)
        {
            _committed.Clear();
        }
    }

    /// <summary>The application receives records.</summary>
    public void OnReturned() => _firstRecordMs ??= options.Time.MonotonicMs;

    /// <summary>The application receives the records of a poll.</summary>
    public void OnReturned<TKey, TValue>(ConsumerRecords<TKey, TValue> records)
    {
        OnReturned();
        if (options.GroupId is not null && !stored.IsOn)
        {
            _unfinished = records.Select(
                static record => (record.TopicPartition, record.TopicIdHash, new Position(record.Offset, record.LeaderEpoch)));
        }
    }

    /// <summary>From now on, commits leave out the records of the last poll, because an exception may have interrupted their handling.</summary>
    public void OnDisposing() => _isDisposing = true;

    public void BeginIfDue()
    {
        long now = options.Time.MonotonicMs;
        if (!_isOn || now < _nextMs)
        {
            return;
        }

        if (now - _firstRecordMs >= Math.Max(FirstStoreIntervals * options.AutoCommitIntervalMs, MinFirstStoreMs))
        {
            ReportUnusedStore();
        }

        if (_last.IsCompleted)
        {
            Begin();
        }
        else
        {
            // The previous commit is still in flight: do not queue another behind it.
            _nextMs = now + options.RetryBackoffMs;
        }
    }

    /// <summary>Commits again if offsets have been stored since the last commit, for example by a rebalance listener that has waited for its workers.</summary>
    public void BeginIfStored()
    {
        if (stored.HasChanged)
        {
            Begin();
        }
    }

    public void Begin()
    {
        if (!_isOn)
        {
            return;
        }

        _nextMs = options.Time.MonotonicMs + options.AutoCommitIntervalMs;
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = stored.IsOn ? StoredToCommit() : Finished();

        // Rebalances and closing wait for this commit, so it must not keep retrying for a topic that was deleted.
        _last = commits.Begin(offsets, member, LogFailure, waitsForTopics: false);
    }

    /// <summary>The consumer has closed, so no further offset can be stored.</summary>
    public void OnClosed()
    {
        if (_isOn)
        {
            ReportUnusedStore();
        }
    }

    /// <summary>Callback for commits whose result the application did not ask for.</summary>
    public void LogFailure(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, KafkaException? failure)
    {
        if (failure is not null)
        {
            ConsumerLog.CommitFailed(logger, failure.Message);
        }
    }

    private Dictionary<TopicPartition, OffsetAndMetadata> StoredToCommit()
    {
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = stored.ToCommit();
        firstCommits.OnCommit(offsets.Keys);
        return offsets;
    }

    /// <summary>The offsets after the records that the application has finished with, unless it has committed them itself.</summary>
    private Dictionary<TopicPartition, OffsetAndMetadata> Finished()
    {
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = assignment.DonePositions();
        foreach (TopicPartition partition in _committed)
        {
            offsets.Remove(partition);
        }

        if (!_isDisposing)
        {
            _unfinished = [];
        }

        // The records of a deleted topic do not hold its successor back.
        foreach (var (partition, topicIdHash, start) in _unfinished)
        {
            if (offsets.TryGetValue(partition, out OffsetAndMetadata? offset) && start.Offset < offset.Offset
                && (topicIdHash == 0 || offset.TopicId == Guid.Empty || topicIdHash == offset.TopicId.GetHashCode()))
            {
                offsets[partition] = offset with { Offset = start.Offset, LeaderEpoch = start.LeaderEpoch };
            }
        }

        return offsets;
    }

    /// <summary>The setting may be left over from another client, in a program that knows nothing of <c>StoreOffset</c>.</summary>
    private void ReportUnusedStore()
    {
        if (stored is { IsOn: true, IsUsed: false } && _firstRecordMs is not null && !_hasReportedUnusedStore)
        {
            _hasReportedUnusedStore = true;
            ConsumerLog.NothingStored(logger, options.GroupId);
        }
    }
}
