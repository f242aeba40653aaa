using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using ConfigResource = Barnabas.Client.Administration.Configs.ConfigResource;

namespace Barnabas.Testing.Clusters;

/// <summary>
/// Waits until a cluster is in some state. It checks after every response that may have changed the state, and a few times a second for changes that depend
/// only on time. Thread-safe.
/// </summary>
internal sealed class ClusterWatch(Func<IAdminClient> admin, ClusterProgress progress, LocalWorkers workers)
{
    public static readonly TimeSpan DefaultBound = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(50);

    /// <summary>Looking at the brokers' metadata sends no request, and every start of a cluster waits for it.</summary>
    private static readonly TimeSpan MetadataPeriod = TimeSpan.FromMilliseconds(1);

    /// <param name="look">Returns the current state, and whether it is the expected one.</param>
    /// <param name="show">Describes a state.</param>
    /// <param name="bound">The timeout in real time; null for 30 seconds.</param>
    /// <param name="what">Describes the expected state.</param>
    /// <param name="period">The time between two checks; null for the usual one.</param>
    /// <exception cref="TimeoutException">The state was not reached. The message contains the last one seen.</exception>
    public async Task<T> UntilAsync<T>(
        Func<CancellationToken, Task<(bool IsThere, T Seen)>> look, Func<T, string> show, TimeSpan? bound, string what, TimeSpan? period = null)
    {
        TimeSpan timeout = bound ?? DefaultBound;
        using var end = new CancellationTokenSource(DefaultBound, TimeProvider.System);
        string last = "nothing";
        try
        {
            for (bool isFirst = true; ; isFirst = false)
            {
                Task next = progress.Next;
                var (isThere, seen) = await look(end.Token).ConfigureAwait(false);
                if (isThere)
                {
                    return seen;
                }

                last = show(seen);
                if (isFirst)
                {
                    // However short the timeout is, the state is checked at least once.
                    end.CancelAfter(timeout);
                }

                await Task.WhenAny(next, Task.Delay(period ?? Period, TimeProvider.System, end.Token)).ConfigureAwait(false);
                end.Token.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException e) when (end.IsCancellationRequested)
        {
            throw new TimeoutException($"Timed out after {timeout.TotalSeconds:0.###} s waiting until {what}. Last seen: {last}.", e);
        }
    }

    /// <param name="partition">The partition.</param>
    /// <param name="views">
    /// The metadata of the running brokers by their ids. An isolated broker still reports the old leader, so the latest leader epoch wins.
    /// </param>
    /// <param name="bound">The timeout in real time; null for 30 seconds.</param>
    public Task<int?> LeaderAsync(TopicPartition partition, Func<IReadOnlyDictionary<int, MetadataImage>> views, TimeSpan? bound) => UntilAsync(
        async cancellation =>
        {
            var running = views();
            var known = running.Values.Select(view => view.Topics.Partition(partition.Topic, partition.Partition)).Where(static found => found is not null).MaxBy(static found => found!.LeaderEpoch);
            if (known is null)
            {
                (await admin().DescribeTopicsAsync([partition.Topic], cancellation: cancellation).ConfigureAwait(false))[partition.Topic].EnsureSuccess();
            }

            int? leader = known is { Leader: >= 0 } ? known.Leader : null;
            return (leader is { } id && running.ContainsKey(id), leader);
        },
        static leader => leader is null ? "no leader" : $"broker {leader}, which is not running",
        bound,
        $"a running broker leads {partition}");

    public Task<ConsumerGroupDescription?> GroupSettledAsync(string group, int? members, TimeSpan? bound) => UntilAsync(
        async cancellation =>
        {
            var outcome = (await admin().DescribeConsumerGroupsAsync([group], cancellation: cancellation).ConfigureAwait(false))[group];
            var found = outcome.Error is { Code: ErrorCode.GroupIdNotFound } ? null : outcome.EnsureSuccess();
            return (IsSettled(found, members), found);
        },
        static found => found is null ? "no such group" : $"{found.State}, members {string.Join(", ", found.Members.Select(Show))}",
        bound,
        $"group {group} has settled{(members is { } count ? $" with {count} members" : "")}");

    public async Task<ImmutableDictionary<TopicPartition, long>> ConsumedAsync(string group, string topic, TimeSpan? bound) => (await UntilAsync<(string State, ImmutableDictionary<TopicPartition, long> Committed)>(
        async cancellation =>
        {
            // A row leaves its outbox only after it has reached the topic, so the outboxes come first.
            if (await workers.BacklogsAsync(topic, cancellation).ConfigureAwait(false) is [var backlog, ..])
            {
                return (false, (backlog, []));
            }

            var outcome = (await admin().DescribeTopicsAsync([topic], cancellation: cancellation).ConfigureAwait(false))[topic];
            if (outcome.Error is { Code: ErrorCode.UnknownTopicOrPartition })
            {
                // The code under test may still create it.
                return (false, ("no such topic", []));
            }

            TopicPartition[] partitions = [.. outcome.EnsureSuccess().Partitions.Select(partition => new TopicPartition(topic, partition.Partition))];
            var starts = await ListAsync(partitions, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
            var ends = await ListAsync(partitions, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
            var committed = await CommittedAsync(group, partitions, cancellation).ConfigureAwait(false);
            return (partitions.All(partition => starts[partition] == ends[partition] || committed.GetValueOrDefault(partition, -1) >= ends[partition]), (Show(committed), committed));
        },
        static seen => seen.State,
        bound,
        $"group {group} has committed all of topic {topic}").ConfigureAwait(false)).Committed;

    public Task<ImmutableDictionary<TopicPartition, long>> ConsumedAsync(string group, TopicPartition partition, long offset, TimeSpan? bound) => UntilAsync(
        async cancellation =>
        {
            var committed = await CommittedAsync(group, [partition], cancellation).ConfigureAwait(false);
            return (committed.GetValueOrDefault(partition, -1) >= offset, committed);
        },
        Show,
        bound,
        $"group {group} has committed offset {offset} of {partition}");

    public Task QueueDrainedAsync(string group, string topic, TimeSpan? bound) => UntilAsync(
        async cancellation =>
        {
            string[] behind = await workers.BacklogsAsync(topic, cancellation).ConfigureAwait(false);
            if (behind.Length == 0)
            {
                var ends = await EndsAsync([topic], cancellation).ConfigureAwait(false);
                behind = await QueueLagsAsync(group, [.. ends.Keys], cancellation).ConfigureAwait(false);
            }

            return (behind.Length == 0, behind);
        },
        static behind => string.Join(", ", behind),
        bound,
        $"share group {group} has settled all of topic {topic}");

    public Task IdleAsync(TimeSpan? bound)
    {
        // A service that stops during the wait leaves the list, but its work is not done.
        HashSet<LocalWorker> seen = [];
        return UntilAsync(
            async cancellation =>
            {
                seen.UnionWith(workers.Running);
                ThrowIfFailed(seen.OfType<LocalWorker.Reader>());
                string[] busy = seen.Count == 0
                    ? ["no hosted service or outbox relay of this process uses this cluster"]
                    : await BusyAsync([.. seen.OfType<LocalWorker.Reader>()], cancellation).ConfigureAwait(false);
                return (busy.Length == 0, busy);
            },
            static busy => string.Join("; ", busy),
            bound,
            "all outboxes, consumers and queues are idle");
    }

    /// <summary>The leaders of the partitions apply these settings, and they may learn of them after the broker that responds.</summary>
    public async Task ConfigureGroupAsync(string group, (string Key, string Value)[] configuration, Func<IReadOnlyDictionary<int, MetadataImage>> views)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> alterations =
            new() { [ConfigResource.Group(group)] = [.. configuration.Select(static pair => ConfigAlteration.Set(pair.Key, pair.Value))] };
        (await admin().IncrementalAlterConfigsAsync(alterations).ConfigureAwait(false)).EnsureSuccess();
        bool Knows(MetadataImage image) =>
            image.Configurations.Of(new(Metadata.Images.ConfigResourceType.Group, group)) is var known
            && configuration.All(pair => known.GetValueOrDefault(pair.Key) == pair.Value);
        await AllKnowAsync($"the settings of group {group}", Knows, views).ConfigureAwait(false);
    }

    /// <summary>Waits until the metadata of every running broker has something.</summary>
    public Task AllKnowAsync(string what, Func<MetadataImage, bool> knows, Func<IReadOnlyDictionary<int, MetadataImage>> views) => UntilAsync(
        _ =>
        {
            int[] behind = [.. views().Where(view => !knows(view.Value)).Select(static view => view.Key)];
            return Task.FromResult((behind.Length == 0, behind));
        },
        static behind => $"brokers {string.Join(", ", behind)} do not",
        bound: null,
        $"all brokers know {what}",
        MetadataPeriod);

    /// <summary>A test may let one instance fail, and wait for another instance to take over.</summary>
    private static void ThrowIfFailed(IEnumerable<LocalWorker.Reader> readers)
    {
        foreach (var instances in readers.GroupBy(static reader => (reader.Group, reader.Subscription)))
        {
            if (instances.All(static reader => reader.Failure is not null))
            {
                ExceptionDispatchInfo.Throw(instances.First().Failure!);
            }
        }
    }

    private static string Show(ConsumerGroupMember member) => $"{member.ClientId} [{string.Join(' ', member.Assignment)}]";

    private static string Show(ImmutableDictionary<TopicPartition, long> committed) =>
        committed.IsEmpty ? "nothing committed" : string.Join(", ", committed.Select(static pair => $"{pair.Key}@{pair.Value}").Order(StringComparer.Ordinal));

    private static bool IsSettled(ConsumerGroupDescription? group, int? members) => group switch
    {
        null or { State: GroupState.Dead } => members is 0,
        { State: GroupState.Empty } => members is 0,
        { State: GroupState.Stable } => members is null || group.Members.Length == members,
        _ => false,
    };

    /// <summary>
    /// Work moves from a topic through a handler and an outbox to a topic, and arrives in each place before it leaves the
    /// last. So looking in that order misses nothing.
    /// </summary>
    private async Task<string[]> BusyAsync(LocalWorker.Reader[] readers, CancellationToken cancellation)
    {
        var ends = await EndsOfReadTopicsAsync().ConfigureAwait(false);
        List<string> busy = [];
        foreach (LocalWorker.Reader reader in readers)
        {
            TopicPartition[] partitions = [.. ends.Keys.Where(partition => reader.Reads(partition.Topic))];
            string[] lags = reader.Client is ShareConsumerOptions
                ? await QueueLagsAsync(reader.Group, partitions, cancellation).ConfigureAwait(false)
                : await LagsAsync(reader.Group, partitions).ConfigureAwait(false);
            busy.AddRange(lags.Select(lag => $"in group {reader.Group}, {lag}"));
        }

        busy.AddRange(await workers.BacklogsAsync(topic: null, cancellation).ConfigureAwait(false));
        if (busy.Count == 0)
        {
            var later = await EndsOfReadTopicsAsync().ConfigureAwait(false);
            busy.AddRange(later.Where(end => ends.GetValueOrDefault(end.Key) != end.Value).Select(static end => $"{end.Key} still grows"));
        }

        return [.. busy.Distinct().Order(StringComparer.Ordinal)];

        async Task<Dictionary<TopicPartition, long>> EndsOfReadTopicsAsync()
        {
            var names = (await admin().ListTopicsAsync(cancellation: cancellation).ConfigureAwait(false)).Select(static topic => topic.Name);
            return await EndsAsync([.. names.Where(name => readers.Any(reader => reader.Reads(name)))], cancellation).ConfigureAwait(false);
        }

        async Task<string[]> LagsAsync(string group, TopicPartition[] partitions)
        {
            var committed = await CommittedAsync(group, partitions, cancellation).ConfigureAwait(false);
            return Lags(partitions, partition => committed.TryGetValue(partition, out long offset) ? ends[partition] - offset : null);
        }
    }

    private async Task<string[]> QueueLagsAsync(string group, TopicPartition[] partitions, CancellationToken cancellation)
    {
        var offsets = await admin().ListShareGroupOffsetsAsync(group, partitions, cancellation: cancellation).ConfigureAwait(false);
        return Lags(partitions, partition => offsets.TryGetValue(partition, out var found) && found.IsSuccess ? found.Value?.Lag : null);
    }

    private static string[] Lags(TopicPartition[] partitions, Func<TopicPartition, long?> lagOf) =>
    [
        .. from partition in partitions
           let lag = lagOf(partition)
           where lag is null or > 0
           select lag is null ? $"{partition} has not been read" : $"{partition} has a lag of {lag}",
    ];

    /// <summary>Leaves out the partitions that are empty.</summary>
    private async Task<Dictionary<TopicPartition, long>> EndsAsync(string[] topics, CancellationToken cancellation)
    {
        var described = await admin().DescribeTopicsAsync(topics, cancellation: cancellation).ConfigureAwait(false);
        TopicPartition[] partitions =
        [
            .. from topic in topics
               from partition in described[topic].EnsureSuccess().Partitions
               select new TopicPartition(topic, partition.Partition),
        ];
        var starts = await ListAsync(partitions, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        var ends = await ListAsync(partitions, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        return partitions.Where(partition => starts[partition] != ends[partition]).ToDictionary(static partition => partition, partition => ends[partition]);
    }

    private async Task<ImmutableDictionary<TopicPartition, long>> ListAsync(TopicPartition[] partitions, OffsetSpec spec, CancellationToken cancellation) =>
        (await admin().ListOffsetsAsync(partitions.ToDictionary(static partition => partition, _ => spec), cancellation: cancellation).ConfigureAwait(false))
            .EnsureSuccess().ToImmutableDictionary(static pair => pair.Key, static pair => pair.Value.Offset);

    private async Task<ImmutableDictionary<TopicPartition, long>> CommittedAsync(string group, TopicPartition[] partitions, CancellationToken cancellation)
    {
        try
        {
            var outcomes = await admin().ListConsumerGroupOffsetsAsync(group, partitions, cancellation: cancellation).ConfigureAwait(false);
            return outcomes.EnsureSuccess().Where(static pair => pair.Value is not null).ToImmutableDictionary(static pair => pair.Key, static pair => pair.Value!.Offset);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            return [];
        }
    }
}
