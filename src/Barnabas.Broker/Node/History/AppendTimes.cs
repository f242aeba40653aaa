using Barnabas.Protocol.History;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.History;

/// <summary>
/// Remembers when a leader appended the offsets of one partition, which the log does not store. Batches with accurate
/// timestamps share one span, however many they are. Others get a span for each second. Thread-safe.
/// </summary>
internal sealed class AppendTimes(int partition)
{
    public const int MaxSpans = 128;

    /// <summary>Older spans are the first to give way, because the backup's history usually ends there.</summary>
    private const long MaxAgeMs = TimeSpan.MillisecondsPerDay;

    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];
    private int? _leaderEpoch;

    /// <summary>Takes note of a new batch. Without a header of the current format, its offsets remain unknown.</summary>
    public void Add(in AppendResult appended, ReadOnlySpan<byte> batch, long nowMs)
    {
        lock (_gate)
        {
            var header = new RecordBatchHeader(batch);
            if (batch.Length < RecordBatchHeader.Size || header.Magic != RecordBatchHeader.CurrentMagic)
            {
                _leaderEpoch = null;
                return;
            }

            // The spans stay in order if the clock is set back.
            long atMs = _entries is [.., var last] ? Math.Max(nowMs, last.Span.LastMs) : nowMs;
            bool isCreateTime = appended.LogAppendTime < 0;
            var span = new AppendSpan(partition, appended.BaseOffset, appended.LastOffset + 1, atMs, atMs)
            {
                HasOldTimestamps = isCreateTime && header.BaseTimestamp < nowMs - AppendSpan.MaxSkewMs,
                HasFutureTimestamps = isCreateTime && header.MaxTimestamp > nowMs + AppendSpan.MaxSkewMs,
            };
            Add(new Entry(span, IsAdjacent: appended.LeaderEpoch == _leaderEpoch));
            _leaderEpoch = appended.LeaderEpoch;
        }
    }

    /// <summary>Returns the last span that began before a time and the first that did not, if there are such spans.</summary>
    public AppendSpan[] Around(long timeMs)
    {
        lock (_gate)
        {
            int before = _entries.FindLastIndex(entry => entry.Span.FirstMs < timeMs);
            return [.. _entries.Take(Math.Max(before, 0)..(before + 2)).Select(static entry => entry.Span)];
        }
    }

    /// <summary>Concurrent appends may be noted out of order.</summary>
    private static AppendSpan Join(AppendSpan earlier, AppendSpan later) => earlier with
    {
        Start = Math.Min(earlier.Start, later.Start),
        End = Math.Max(earlier.End, later.End),
        LastMs = later.LastMs,
        HasOldTimestamps = earlier.HasOldTimestamps || later.HasOldTimestamps,
        HasFutureTimestamps = earlier.HasFutureTimestamps || later.HasFutureTimestamps,
    };

    private void Add(Entry next)
    {
        // People give whole seconds, which then never fall within a recent span of inaccurate timestamps.
        if (next.IsAdjacent && _entries[^1].Span is var last && last.IsAccurate == next.Span.IsAccurate
            && (last.IsAccurate || last.LastMs / 1000 == next.Span.FirstMs / 1000))
        {
            _entries[^1] = _entries[^1] with { Span = Join(last, next.Span) };
            return;
        }

        if (_entries.Count == MaxSpans)
        {
            MakeRoom(next.Span.FirstMs);
        }

        _entries.Add(next);
    }

    /// <summary>A deployment shows as a pause, or as a change of accuracy, so those borders are kept the longest.</summary>
    private void MakeRoom(long nowMs)
    {
        int cheapest = 0;
        for (int i = 1; i < _entries.Count; i++)
        {
            if (_entries[i].IsAdjacent && (cheapest == 0 || CostOfJoining(i).CompareTo(CostOfJoining(cheapest)) < 0))
            {
                cheapest = i;
            }
        }

        if (cheapest == 0 || nowMs - _entries[0].Span.LastMs > MaxAgeMs)
        {
            _entries.RemoveAt(0);
            return;
        }

        _entries[cheapest - 1] = _entries[cheapest - 1] with { Span = Join(_entries[cheapest - 1].Span, _entries[cheapest].Span) };
        _entries.RemoveAt(cheapest);
    }

    private (bool Differs, long PauseMs) CostOfJoining(int index)
    {
        AppendSpan earlier = _entries[index - 1].Span;
        AppendSpan later = _entries[index].Span;
        return (earlier.IsAccurate != later.IsAccurate, later.FirstMs - earlier.LastMs);
    }

    /// <summary>A span is adjacent if only transaction markers can lie between the previous span and itself.</summary>
    private readonly record struct Entry(AppendSpan Span, bool IsAdjacent);
}
