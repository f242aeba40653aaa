using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Operations.Records;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Lag;

/// <summary>
/// Finds how old the records are that wait for groups, and which offsets stand still, with APIs that Apache Kafka has too.
/// Those do not say when an offset last moved, so the watch remembers what it has seen. Thread-safe.
/// </summary>
internal sealed class LagWatch(AdminClient admin, TimeProvider time)
{
    /// <summary>A partition is not stuck while its oldest unread record is younger.</summary>
    public static readonly TimeSpan MinAge = TimeSpan.FromMinutes(1);

    /// <summary>Consumers commit every five seconds by default.</summary>
    public static readonly TimeSpan MinStandstill = TimeSpan.FromSeconds(6);

    /// <summary>Each round is one fetch from each leader, or two if a transaction is open.</summary>
    private const int MaxRounds = 8;

    private static readonly TimeSpan Timeout = LogBoundsLookup.ShortTimeout, Interval = TimeSpan.FromSeconds(1);

    /// <summary>How long records and refusals are remembered. A topic may be created again, and an ACL may change.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<(TopicPartition, long), UnreadRecord?> _records = [];
    private readonly Dictionary<TopicPartition, KafkaException> _refusals = [];
    private readonly HashSet<string> _readable = [];
    private readonly Dictionary<(string Group, TopicPartition), Sighting> _sightings = [];
    private long _clearedAt = time.GetTimestamp();

    /// <summary>Does not wait, so it marks a running group's partition only if an earlier call has seen the same offset.</summary>
    public async Task<LagAges> LookAsync(IReadOnlyCollection<GroupPlace> places, CancellationToken cancellation)
    {
        var ages = new LagAges();
        Dictionary<TopicPartition, UnreadSearch> searches;
        Dictionary<(TopicPartition, long), UnreadRecord?> known = [];
        lock (_gate)
        {
            ForgetOld();
            foreach (GroupPlace place in places.Where(place => _records.ContainsKey((place.Partition, place.Offset))))
            {
                known[(place.Partition, place.Offset)] = _records[(place.Partition, place.Offset)];
            }

            // The largest lags come first, in case the responses have no room for all.
            searches = places
                .Where(place => !known.ContainsKey((place.Partition, place.Offset)) && !_refusals.ContainsKey(place.Partition))
                .GroupBy(static place => place.Partition)
                .OrderByDescending(static same => same.Max(static place => place.Lag))
                .ToDictionary(
                    static same => same.Key,
                    static same => new UnreadSearch(same.Key, same.First().Leader, [.. same.Select(static place => place.Offset).Distinct().Order()]));
        }

        var errors = await SearchAsync(searches, cancellation).ConfigureAwait(false);
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        lock (_gate)
        {
            foreach (var (partition, error) in errors.Where(static failure => failure.Value.Code == ErrorCode.TopicAuthorizationFailed))
            {
                _refusals[partition] = error;
            }

            foreach (GroupPlace place in places)
            {
                if (!known.TryGetValue((place.Partition, place.Offset), out UnreadRecord? record) && !TryLearn(searches, place, out record))
                {
                    ages.Set(place, record: null);
                    KafkaException? error = errors.GetValueOrDefault(place.Partition) ?? _refusals.GetValueOrDefault(place.Partition);
                    ages.Gap ??= error is null ? null : $"The age of some lag is unknown. {error.Message}";
                }
                else if (record is not null)
                {
                    record = record with { NowMs = nowMs };
                    ages.Set(place, IsSuspect(place, record) && StandsStill(place) ? record with { IsStuck = true } : record);
                }
            }
        }

        return ages;
    }

    /// <summary>For a single look at one group. If its records are old, this waits until its offsets move, or up to <see cref="MinStandstill"/>.</summary>
    public async Task<LagAges> WatchAsync(IReadOnlyCollection<GroupPlace> places, Action<string> onWaiting, CancellationToken cancellation)
    {
        LagAges ages = await LookAsync(places, cancellation).ConfigureAwait(false);
        var suspects = places.Where(place => ages.Find(place.Group, place.Partition) is { IsStuck: false } record && IsSuspect(place, record)).ToList();
        if (suspects.Count == 0)
        {
            return ages;
        }

        onWaiting($"Old records are waiting. Checking for up to {MinStandstill.TotalSeconds} s whether the offsets move.");
        var options = new ListGroupOffsetsOptions { Timeout = Timeout };
        try
        {
            for (long began = time.GetTimestamp(); suspects.Count > 0 && time.GetElapsedTime(began) < MinStandstill;)
            {
                await Task.Delay(Interval, time, cancellation).ConfigureAwait(false);
                var listed = await admin.ListConsumerGroupOffsetsAsync(suspects[0].Group, null, options, cancellation).ConfigureAwait(false);
                var commits = listed.EnsureSuccess();
                suspects.RemoveAll(place => commits.GetValueOrDefault(place.Partition)?.Offset != place.Committed);
            }

            suspects.ForEach(place => ages.Set(place, ages.Find(place.Group, place.Partition)! with { IsStuck = true }));
        }
        catch (KafkaException e) when (!cancellation.IsCancellationRequested)
        {
            ages.Gap = $"It is unknown whether the offsets move. {e.Message}";
        }

        return ages;
    }

    private static bool IsSuspect(GroupPlace place, UnreadRecord record) => place.Committed is not null && record.AgeMs >= MinAge.TotalMilliseconds;

    private async Task<Dictionary<TopicPartition, KafkaException>> SearchAsync(
        Dictionary<TopicPartition, UnreadSearch> searches, CancellationToken cancellation)
    {
        var denied = await FindDeniedAsync(searches.Keys.Select(static id => id.Topic), cancellation).ConfigureAwait(false);
        var reader = new BatchReader(admin.Cluster, Timeout, time, cancellation) { MayRead = topic => !denied.Contains(topic) };
        Dictionary<TopicPartition, KafkaException> errors = [];
        long began = time.GetTimestamp();
        for (int round = 0; round < MaxRounds && time.GetElapsedTime(began) < Timeout; round++)
        {
            BatchReader.Place[] reads =
                [.. searches.Where(search => !errors.ContainsKey(search.Key)).Select(static search => search.Value.Next()).OfType<BatchReader.Place>()];
            if (reads is [])
            {
                break;
            }

            Dictionary<int, long> received = [];
            var failed = await reader.ReadAsync(reads, UnreadSearch.MaxBytes, (place, data) =>
            {
                long before = received.GetValueOrDefault(place.Leader);
                received[place.Leader] = before + data.Records.Length;
                searches[place.Partition].Take(data, hadRoom: before + place.MaxBytes <= UnreadSearch.MaxBytes);
            }).ConfigureAwait(false);
            foreach (var (partition, error) in failed)
            {
                errors[partition] = error;
            }
        }

        return errors;
    }

    /// <summary>A topic that cannot be described is not among them, so that its fetch reports the reason.</summary>
    private async Task<HashSet<string>> FindDeniedAsync(IEnumerable<string> topics, CancellationToken cancellation)
    {
        string[] unknown;
        lock (_gate)
        {
            unknown = [.. topics.Except(_readable)];
        }

        if (unknown is [])
        {
            return [];
        }

        var options = new DescribeTopicsOptions { IncludeAuthorizedOperations = true, Timeout = Timeout };
        var described = await admin.DescribeTopicsAsync(unknown, options, cancellation).ConfigureAwait(false);
        HashSet<string> denied = [.. unknown.Where(topic => described[topic] is { IsSuccess: true } one && one.Value.Denies(AclOperation.Read))];
        lock (_gate)
        {
            _readable.UnionWith(unknown.Except(denied));
        }

        return denied;
    }

    private bool TryLearn(Dictionary<TopicPartition, UnreadSearch> searches, GroupPlace place, out UnreadRecord? record)
    {
        record = null;
        if (!searches.TryGetValue(place.Partition, out UnreadSearch? search) || !search.TryFind(place.Offset, out record))
        {
            return false;
        }

        // Without a record, one may still arrive.
        if (record is { IsLowerBound: false })
        {
            _records[(place.Partition, place.Offset)] = record;
        }

        return true;
    }

    /// <summary>An offset that has been seen to move may just be committed seldom, so it gets more time.</summary>
    private bool StandsStill(GroupPlace place)
    {
        if (place.HasStopped)
        {
            return true;
        }

        long now = time.GetTimestamp();
        bool wasSeen = _sightings.TryGetValue((place.Group, place.Partition), out Sighting sighting);
        if (!wasSeen || sighting.Committed != place.Committed)
        {
            sighting = new Sighting(place.Committed, Since: now, HasMoved: wasSeen);
        }

        _sightings[(place.Group, place.Partition)] = sighting with { LastSeen = now };
        return time.GetElapsedTime(sighting.Since) >= (sighting.HasMoved ? MinAge : MinStandstill);
    }

    private void ForgetOld()
    {
        if (time.GetElapsedTime(_clearedAt) < Lifetime)
        {
            return;
        }

        _clearedAt = time.GetTimestamp();
        _records.Clear();
        _refusals.Clear();
        _readable.Clear();
        foreach (var (key, _) in _sightings.Where(seen => time.GetElapsedTime(seen.Value.LastSeen) > 2 * Lifetime).ToList())
        {
            _sightings.Remove(key);
        }
    }

    /// <summary>The times are timestamps of the monotonic clock.</summary>
    private readonly record struct Sighting(long? Committed, long Since, bool HasMoved, long LastSeen = 0);
}
