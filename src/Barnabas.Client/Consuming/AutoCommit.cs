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
    ConsumerOptions options, Assignment assignment, StoredOffsets stored, BackgroundCommits commits, Func<MemberIdentity> member, ILogger logger)
{
    /// <summary>Workers may be busy with the first records for this many intervals, and at least for this long, before they store an offset.</summary>
    private const long FirstStoreIntervals = 5, MinFirstStoreMs = 30_000;

    private readonly bool _isOn = options.EnableAutoCommit && options.GroupId is not null;

    /// <summary>
    /// Partitions whose offsets the application has committed itself since it last asked for records. An automatic commit leaves these offsets alone.
    /// </summary>
    private readonly HashSet<TopicPartition> _committed = [];
    private Task _last = Task.CompletedTask;
    private long _nextMs = options.Time.MonotonicMs + options.AutoCommitIntervalMs;
    private long? _firstRecordMs;
    private bool _hasReportedUnusedStore;

    /// <summary>Milliseconds until the next automatic commit.</summary>
    public long DueInMs => _isOn ? Math.Max(1, _nextMs - options.Time.MonotonicMs) : long.MaxValue;

    /// <summary>The application commits itself. Returns a copy of the offsets to commit, which no automatic commit will replace with older ones.</summary>
    /// <param name="offsets">Null for the positions of all partitions, or for their stored offsets if the application stores them.</param>
    public Dictionary<TopicPartition, OffsetAndMetadata> OnCommit(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? offsets)
    {
        if (offsets is null && stored.IsOn)
        {
            ReportUnusedStore();
            return stored.ToCommit();
        }

        var copy = offsets is null ? assignment.Positions() : assignment.WithTopicIds(offsets);
        if (stored.IsOn)
        {
            stored.Forget(copy.Keys);
        }
        else if (_isOn)
        {
            _committed.UnionWith(copy.Keys);
        }

        return copy;
    }

    /// <summary>The application polls for records, so it has finished with the previous ones.</summary>
    public void OnAsked()
    {
        if (_committed.Count > 0)
        {
            _committed.Clear();
        }
    }

    /// <summary>The application receives records.</summary>
    public void OnReturned() => _firstRecordMs ??= options.Time.MonotonicMs;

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
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = stored.IsOn ? stored.ToCommit() : assignment.DonePositions();
        foreach (TopicPartition partition in _committed)
        {
            offsets.Remove(partition);
        }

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
