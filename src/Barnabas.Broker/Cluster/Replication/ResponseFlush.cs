using Barnabas.Broker.Partitions;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Journaling;

namespace Barnabas.Broker.Replication;

/// <summary>The flushes that one fetch response has made due. Owned by the fetcher until <see cref="Start"/> returns.</summary>
/// <param name="runs">Null if no partition may be fetched again before its flush has ended.</param>
internal sealed class ResponseFlush(FetchRuns? runs)
{
    private readonly List<Task> _flushes = [];
    private readonly List<Entry> _gathered = [];
    private List<FollowedPartition>? _ahead;

    /// <summary>The partitions that may be fetched again before their flushes have ended.</summary>
    public IReadOnlyList<FollowedPartition> Ahead => _ahead ?? (IReadOnlyList<FollowedPartition>)[];

    /// <summary>The disk of the partitions that are <see cref="Ahead"/>. A fetcher serves only one.</summary>
    public DiskActivity? Disk { get; private set; }

    /// <summary>Adds a partition whose part of the response has been applied.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="followed">Its state in the plan.</param>
    /// <param name="hasNewRecords">Whether the response had records for it, and no error.</param>
    /// <param name="startsNow">Whether its flush should not wait for the appends of the other partitions.</param>
    public void Add(Partition partition, FollowedPartition followed, bool hasNewRecords, bool startsNow)
    {
        var entry = new Entry(partition, followed, hasNewRecords);
        if (startsNow)
        {
            StartFlush(entry);
        }
        else if (partition.Log.Flusher.IsDue)
        {
            _gathered.Add(entry);
        }
    }

    /// <summary>Starts the remaining flushes, so that they share one round of the journal. Returns null if none has begun.</summary>
    public Task? Start()
    {
        using (FlushGathering.Begin())
        {
            foreach (Entry entry in _gathered)
            {
                StartFlush(entry);
            }
        }

        return _flushes.Count == 0 ? null : Task.WhenAll(_flushes);
    }

    private void StartFlush(Entry entry)
    {
        var (partition, followed, hasNewRecords) = entry;

        // If a quick disk's flushes take long, the processors are busy, and more messages would make that worse.
        bool gainsTime = hasNewRecords && !partition.Log.Activity.Speed.IsQuick;
        if (runs is not null && gainsTime && FollowerFlush.TryStartAhead(partition, followed, runs))
        {
            (_ahead ??= []).Add(followed);
            Disk = partition.Log.Activity;
            _flushes.Add(followed.Flush);
        }
        else if (followed.Flush.IsCompleted && FollowerFlush.StartIfDue(partition, followed))
        {
            _flushes.Add(followed.Flush);
        }
    }

    private readonly record struct Entry(Partition Partition, FollowedPartition Followed, bool HasNewRecords);
}
