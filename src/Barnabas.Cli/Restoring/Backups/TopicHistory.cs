using Barnabas.Broker.Backups;
using Barnabas.Protocol.Copying;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>What one restore point has of a topic. The copies are keyed by their partitions.</summary>
internal sealed record TopicState(KeptPoint Kept, SavedTopic Topic, TopicLimits Limits, IReadOnlyDictionary<int, LogCopy> Copies)
{
    public RestoreMark? Mark => RestoreMark.Of(Topic);

    /// <summary>The restore that has filled the topic, if a point has recorded one.</summary>
    public RestoreMark? Origin => RestoreMark.Parse(Topic.Origin)?.ForFilling;

    /// <summary>Whether the point is from a release that recorded no origins.</summary>
    public bool LacksOrigins { get; init; }

    /// <summary>Whether a restore was still filling the topic.</summary>
    public bool IsIncomplete => Mark is { IsHold: false };

    /// <summary>Whether a restore of another topic was holding this one, to append its records.</summary>
    public bool Follows(Guid source) => Mark is { IsHold: true } held && held.Source == source && Topic.Id != source;
}

/// <summary>One topic in a run of restore points. Immutable.</summary>
/// <param name="Points">All points of the backup.</param>
/// <param name="States">The oldest first.</param>
/// <param name="Unreadable">A sentence for each listed point of the run that cannot be read.</param>
internal sealed record TopicHistory(PointHistory Points, IReadOnlyList<TopicState> States, IReadOnlyList<string> Unreadable)
{
    private const int ConcurrentReads = 8;

    /// <summary>Whether compaction was turned on during these points. A restore turns it off while it fills a topic, which does not count.</summary>
    public bool BecameCompacted => States
        .Where(static state => MirrorSetting.Of(state.Topic.Settings) is null or { IsOriginal: true })
        .Select(static state => state.Limits.IsCompacted)
        .ToList() is [false, ..] compacted && compacted.Contains(true);

    /// <summary>The partitions whose earlier copies were given up after a loss or damage, rather than after compaction.</summary>
    public IEnumerable<int> Superseded => States.Zip(States.Skip(1)).SelectMany(static pair =>
        from earlier in pair.First.Copies
        where pair.Second.Copies.TryGetValue(earlier.Key, out LogCopy? later) && JoinedLog.Supersedes(later, earlier.Value, pair.First.Kept)
        select earlier.Key).Distinct();

    /// <summary>
    /// Reads the newest consistent point at or before a time, and all later ones. If several topics have had the name since, it is the
    /// history of the first. A topic that a restore never finished does not count.
    /// </summary>
    /// <exception cref="RestoreException">None of these points has such a topic.</exception>
    public static async Task<TopicHistory> SinceAsync(PointHistory points, string name, long timeMs, CancellationToken cancellation)
    {
        long first = points.Whole.LastOrDefault(point => point.IsUsable && point.TimeMs <= timeMs)?.Round ?? 0;
        TopicHistory all = await ReadAsync(points, name, first, long.MaxValue, cancellation).ConfigureAwait(false);
        if (all.States.Count == 0)
        {
            string reason = $"The backup has no records of a topic {name} since that time. The topic is internal, was excluded or "
                + "did not exist then. See barnabas restore --list.";
            throw new RestoreException([reason, .. all.Unreadable]);
        }

        HashSet<Guid> finished = [.. all.States.Where(static state => !state.IsIncomplete).Select(static state => state.Topic.Id)];
        List<TopicState> states = [.. all.States.Where(state => finished.Contains(state.Topic.Id))];
        if (states.Count == 0)
        {
            string reason = $"Since that time, the backup only has a topic {name} that a restore has not finished. "
                + "Choose a time before that restore began.";
            throw new RestoreException([reason, .. all.Unreadable]);
        }

        return all.Of(states.FirstOrDefault(static state => state.Kept.IsWhole, states[^1]).Topic.Id);
    }

    /// <summary>Reads the points of a topic up to one of them.</summary>
    public static async Task<TopicHistory> UntilAsync(PointHistory points, SavedTopic topic, long round, CancellationToken cancellation) =>
        (await ReadAsync(points, topic.Name, 0, round, cancellation).ConfigureAwait(false)).Of(topic.Id);

    /// <summary>Returns the last state of each topic, in the order in which the topics had the name.</summary>
    public static IEnumerable<TopicState> LastOfEach(IEnumerable<TopicState> states) =>
        states.GroupBy(static state => state.Topic.Id).Select(static all => all.Last());

    /// <summary>Returns the name that a topic has in the backup, or null. Only the last point of each topic is read.</summary>
    public static async Task<string?> NameOfAsync(PointHistory points, Guid id)
    {
        KeptPoint? last = points.List.Kept.LastOrDefault(point => point.Topics.Contains(id));
        RestorePoint point = last is null ? points.List.Latest : await points.ReadAsync(last).ConfigureAwait(false);
        return point.Cluster.Topics.FirstOrDefault(topic => topic.Id == id)?.Name;
    }

    /// <summary>Reads all topics that have had a name.</summary>
    public static Task<TopicHistory> AllAsync(PointHistory points, string name, CancellationToken cancellation) =>
        ReadAsync(points, name, 0, long.MaxValue, cancellation);

    /// <summary>Reads all topics that have had a name in a range of rounds.</summary>
    public static async Task<TopicHistory> ReadAsync(PointHistory points, string name, long first, long last, CancellationToken cancellation)
    {
        // A point may be listed once for each reason.
        IEnumerable<KeptPoint> wanted =
            from point in points.List.Points
            where point.Round >= first && point.Round <= last
            group point by point.Round into same
            select same.MaxBy(static point => (point.IsWhole, point.PrecedesLoss));
        List<Reading> readings = [];
        foreach (KeptPoint[] some in wanted.Chunk(ConcurrentReads))
        {
            readings.AddRange(await Task.WhenAll(some.Select(kept => ReadAsync(points, kept, name))).ConfigureAwait(false));
        }

        List<Reading> failed = readings.FindAll(static reading => reading.Error is not null);
        if (failed.Count > 0 && await PointHistory.ReadAsync(points.Backup, cancellation).ConfigureAwait(false) is { } now)
        {
            // Those that have expired meanwhile are no damage.
            failed.RemoveAll(reading => now.List.Kept.All(kept => kept.Round != reading.Round));
        }

        TopicState[] states = [.. readings.Select(static reading => reading.State).OfType<TopicState>()];
        return new TopicHistory(points, states, failed.ConvertAll(static reading => reading.Error!));
    }

    public TopicHistory Of(Guid id) => this with { States = [.. States.Where(state => state.Topic.Id == id)] };

    private static async Task<Reading> ReadAsync(PointHistory points, KeptPoint kept, string name)
    {
        RestorePoint point;
        try
        {
            point = await points.ReadAsync(kept).ConfigureAwait(false);
        }
        catch (ObjectStoreException failure) when (failure.Fault == StoreFault.Unreadable)
        {
            return new Reading(kept.Round, State: null, failure.Message);
        }

        SavedTopic? topic = point.Cluster.Topics.FirstOrDefault(saved => saved.Name == name && !SavedTopics.HasPositions(name));
        var copies = point.Logs.Where(log => log.TopicId == topic?.Id).ToDictionary(static log => log.Partition, static log => log.Copy);
        TopicState? state = topic is null || copies.Count == 0
            ? null
            : new TopicState(kept, topic, TopicLimits.Of(topic, point.Cluster.DefaultRetention), copies)
            {
                LacksOrigins = !point.Cluster.HasOrigins,
            };
        return new Reading(kept.Round, state, Error: null);
    }

    private sealed record Reading(long Round, TopicState? State, string? Error);
}
