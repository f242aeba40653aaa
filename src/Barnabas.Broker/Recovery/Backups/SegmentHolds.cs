using Barnabas.Broker.Background;
using Barnabas.Broker.Parts;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.Backups;

/// <summary>Tells tiered storage which segments the restore points still need, from the list in the store. Thread-safe.</summary>
internal sealed class SegmentHolds
{
    private const long MinOutageMs = 3_600_000;

    private readonly NodeContext _node;
    private readonly RemoteTier _tier;
    private readonly BackupConsent _consent;
    private readonly TimeSpan _interval;
    private readonly NodeTasks _tasks;
    private readonly SharedRounds<Reading> _readings;
    private volatile Reading? _last;

    public SegmentHolds(NodeContext node, RemoteTier tier, BackupConsent consent, TimeSpan interval, NodeTasks tasks)
    {
        _node = node;
        _tier = tier;
        _consent = consent;
        _interval = interval;
        _tasks = tasks;
        _readings = new SharedRounds<Reading>("reading the list of restore points", tasks, ReadAsync);
    }

    private long NowMs => _node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The most that the settings keep, whatever the list says.</summary>
    private PointKeeping Limits => _consent.Configured == false || _tier.Metadata.Image is null
        ? new PointKeeping(HistoryMs: 0, DeletedMs: 0)
        : PointKeeping.Of(_node.Current.Value, hasDefaultHistory: true);

    /// <summary>Only a yes comes from an earlier reading, because a no leads to a deletion.</summary>
    public async Task<bool> KeepsDeletedAsync(Guid topicId)
    {
        long deletedMs = Limits.DeletedMs;
        return deletedMs > 0 && ((Recent(10 * _interval) is { } known && Keeps(known)) || Keeps(await NextAsync().ConfigureAwait(false)));

        // A lost list may have kept any topic, and may be put back.
        bool Keeps(Reading reading) =>
            reading.IsLost || NowMs - reading.List?.ReplacedLostAtMs < deletedMs || reading.Topics.Contains(topicId);
    }

    /// <summary>An older list holds more, because log start offsets only rise.</summary>
    public async Task<Predicate<RemoteSegment>> FindHeldAsync()
    {
        if (Limits.HistoryMs == 0)
        {
            return static _ => false;
        }

        // The first list may appear at any time.
        Reading reading = Recent(_interval) is { List: not null } known ? known : await NextAsync().ConfigureAwait(false);
        long historyMs = PointKeeping.Of(_node.Current.Value, reading.List?.HasDefaultHistory == true).HistoryMs;

        // A backup that has failed for a whole history must not stop retention, which may be what frees a full store.
        bool mayHold = historyMs > 0 && NowMs - reading.List?.Latest.TakenAtMs < Math.Max(historyMs, MinOutageMs);
        return segment => mayHold && reading.Holds(segment);
    }

    private Reading? Recent(TimeSpan maxAge) => _last is { } last && _node.Time.GetElapsedTime(last.Timestamp) < maxAge ? last : null;

    private Task<Reading> NextAsync() => _readings.NextAsync().WaitAsync(_tasks.Stopping);

    private async Task<Reading> ReadAsync()
    {
        var backup = new BackupStore(_tier.Store, _tier.Metadata.Image!.Id);
        PointList? list = await backup.ReadAsync(PointList.Name, BackupJson.Default.PointList, _tasks.Stopping).ConfigureAwait(false);
        bool isLost = list is null && await backup.HasRecordsAsync(_tasks.Stopping).ConfigureAwait(false);
        return _last = new Reading(list, isLost, _node.Time.GetTimestamp());
    }

    private sealed record Reading(PointList? List, bool IsLost, long Timestamp)
    {
        private readonly Dictionary<(Guid, int), HeldOffsets> _held =
            List is null ? [] : HeldOffsets.Of(List).ToDictionary(static held => held.Key);

        private readonly Dictionary<(Guid, int), long> _starts =
            (List?.Latest.Logs ?? []).ToDictionary(static log => log.Key, static log => log.Copy.Start);

        public HashSet<Guid> Topics { get; } = List is null
            ? []
            : [.. List.Latest.Logs.Select(static log => log.TopicId), .. List.Kept.SelectMany(static point => point.Topics)];

        public bool Holds(RemoteSegment segment)
        {
            var key = (segment.Partition.TopicId, segment.Partition.Partition);
            bool isInHistory = _held.TryGetValue(key, out var held) && segment.EndOffset >= held.Start && segment.StartOffset < held.End;
            return isInHistory || (segment.EndOffset >= _starts.GetValueOrDefault(key) && !List!.Latest.Excluded.Contains(key.TopicId));
        }
    }
}
