using System.Runtime.InteropServices;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.History;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Groups;

/// <summary>Compares the offsets of this broker's groups with the end offsets of their partitions. Thread-safe.</summary>
internal sealed class GroupLag(EndOffsets endOffsets, RecordsEndLookup recordsEnds, int maxSeries, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private Dictionary<string, Watched[]> _watched = [];

    public int MaxSeries => maxSeries;

    /// <summary>Fills in the lag of each commit, and the totals of each topic.</summary>
    public async Task MeasureAsync(ShardSample[] shards)
    {
        BoundsTable logs = endOffsets.NewTable();
        Array.ForEach(shards, shard => ChoosePartitions(shard, logs));
        await endOffsets.FillAsync(logs).ConfigureAwait(false);

        var watched = logs.Topics.ToDictionary(static topic => topic.Key, static topic => new Watched[topic.Value.Length]);
        Array.ForEach(shards, shard => AddOffsets(shard, logs, watched));
        List<Tracked> tracked;
        lock (_gate)
        {
            tracked = ChooseHistories(logs, watched);
        }

        var found = await SearchAsync(tracked, logs).ConfigureAwait(false);
        lock (_gate)
        {
            long nowMs = (long)time.GetElapsedTime(_began).TotalMilliseconds;
            foreach (Tracked one in tracked)
            {
                if (one.Search is { } search && found.TryGetValue(one.Id, out long recordsEnd))
                {
                    one.Records.OnFound(search, recordsEnd);
                }

                one.Records.Add(one.End, nowMs);
            }

            _watched = watched;
            Array.ForEach(shards, shard => AddSeconds(shard, watched, nowMs));
        }
    }

    private static void ChoosePartitions(ShardSample shard, BoundsTable logs)
    {
        foreach (ShardSample.TopicLag topic in shard.Topics)
        {
            BoundsTable.Entry[] entries = logs.Of(topic.Topic);
            foreach (ShardSample.Commit commit in shard.CommitsOf(topic))
            {
                BoundsTable.Choose(entries, commit.Partition);
            }

            for (int partition = 0; partition < topic.Subscribed; partition++)
            {
                BoundsTable.Choose(entries, partition);
            }
        }
    }

    private static void AddOffsets(ShardSample shard, BoundsTable logs, Dictionary<string, Watched[]> watched)
    {
        foreach (ref ShardSample.TopicLag topic in CollectionsMarshal.AsSpan(shard.Topics))
        {
            BoundsTable.Entry[] entries = logs.Of(topic.Topic);
            Watched[] partitions = watched[topic.Topic];
            Span<ShardSample.Commit> commits = shard.CommitsOf(topic);
            foreach (ref ShardSample.Commit commit in commits)
            {
                var position = new GroupPosition(BoundsTable.BoundsIn(entries, commit.Partition), commit.Offset);
                commit.Lag = position.CommitToEnd ?? ShardSample.Unknown;
                topic.Lag = Sum(topic.Lag, position.CommitToEnd);
                AddToTotals(ref topic, position);
                if ((uint)commit.Partition < (uint)partitions.Length)
                {
                    ref long? worst = ref partitions[commit.Partition].WorstLag;
                    worst = Math.Max(worst ?? commit.Lag, commit.Lag);
                }
            }

            for (int partition = 0; partition < topic.Subscribed; partition++)
            {
                while (!commits.IsEmpty && commits[0].Partition < partition)
                {
                    commits = commits[1..];
                }

                if (commits.IsEmpty || commits[0].Partition != partition)
                {
                    AddToTotals(ref topic, new GroupPosition(BoundsTable.BoundsIn(entries, partition), Committed: null));
                }
            }
        }
    }

    private static void AddToTotals(ref ShardSample.TopicLag topic, in GroupPosition position)
    {
        topic.Backlog = Sum(topic.Backlog, position.Lag);
        topic.NeverCommitted += position.Committed is null ? position.Lag ?? 0 : 0;
        topic.Held += position.Held;
        topic.DeletedUnread += position.DeletedUnread;
    }

    private static long Sum(long total, long? part) =>
        total == ShardSample.Unknown || part is null ? ShardSample.Unknown : total + part.Value;

    private static void AddSeconds(ShardSample shard, Dictionary<string, Watched[]> watched, long nowMs)
    {
        foreach (ShardSample.TopicLag topic in shard.Topics)
        {
            Watched[] partitions = watched[topic.Topic];
            foreach (ref ShardSample.Commit commit in shard.CommitsOf(topic))
            {
                WaitingRecords? records = commit.Lag == ShardSample.Unknown ? null : partitions[commit.Partition].Records;
                commit.Seconds = records is null ? ShardSample.Unknown : (int)(records.AgeMs(commit.Offset, nowMs) / 1000);
            }
        }
    }

    private static IEnumerable<(string Topic, int Partition, long Lag)> WithCommits(Dictionary<string, Watched[]> watched)
    {
        foreach (var (topic, partitions) in watched)
        {
            for (int partition = 0; partition < partitions.Length; partition++)
            {
                if (partitions[partition].WorstLag is { } lag)
                {
                    yield return (topic, partition, lag);
                }
            }
        }
    }

    /// <summary>Only the partitions with the largest lags keep a history, which survives a leader that does not respond.</summary>
    private List<Tracked> ChooseHistories(BoundsTable logs, Dictionary<string, Watched[]> watched)
    {
        List<Tracked> chosen = [];
        foreach (var (topic, partition, lag) in Ranking.Highest(WithCommits(watched), static one => one.Lag, maxSeries, out _))
        {
            Watched[] earlier = _watched.GetValueOrDefault(topic, []);
            WaitingRecords records = (partition < earlier.Length ? earlier[partition].Records : null) ?? new();
            watched[topic][partition].Records = records;
            if (logs.Of(topic)[partition] is { End: { } end } log)
            {
                RecordsEnd? search = lag > 0 ? records.SearchFor(end, log.Stable) : null;
                chosen.Add(new Tracked(new TopicPartition(topic, partition), records, end, search));
            }
        }

        return chosen;
    }

    private async Task<Dictionary<TopicPartition, long>> SearchAsync(List<Tracked> tracked, BoundsTable logs)
    {
        var searches = from one in tracked where one.Search is not null select new RecordsEndLookup.Wanted(one.Id, one.Search!.Value);
        var found = await recordsEnds.FindAsync(searches, logs.Image).ConfigureAwait(false);
        return found.DistinctBy(static one => one.Id).ToDictionary(static one => one.Id, static one => one.End);
    }

    private readonly record struct Tracked(TopicPartition Id, WaitingRecords Records, long End, RecordsEnd? Search);

    private struct Watched
    {
        /// <summary>Null if no group has a commit in the partition.</summary>
        public long? WorstLag;
        public WaitingRecords? Records;
    }
}
