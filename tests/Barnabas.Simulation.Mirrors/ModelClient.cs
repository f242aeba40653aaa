using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Simulation.Mirrors;

/// <summary>A command's access to a model cluster. Calls take time, and they or their responses get lost.</summary>
internal sealed class ModelClient(Rules rules, Command command, ModelCluster cluster) : IMirrorDestination
{
    private const int FollowMs = 500;

    private Dictionary<TopicPartition, long> _endsBeforeGroups = [];

    public string Name => cluster.Name;

    private World World => rules.World;

    public Task<ClusterFacts> DescribeAsync() => CallAsync(() => new ClusterFacts(
        Makes(Mistake.SameIds) ? cluster.Name : cluster.Id,
        cluster.Topics.ToDictionary(static topic => topic.Key, topic => new TopicFacts(
            topic.Key, IdOf(topic.Value), [.. topic.Value.Logs.Select(static log => new Leader(log.Leader, log.Epoch))])
        {
            Replicas = [.. topic.Value.Logs.Select(_ => new int[Overlooks(Mistake.NoReplicas) ? ModelCluster.Brokers : topic.Value.Replicas])],
        }))
    {
        Brokers = ModelCluster.Brokers,
    });

    public Task<Outcomes<string, IReadOnlyDictionary<string, string>>> SettingsAsync(IReadOnlyCollection<string> topics, bool onlyOwn = false) =>
        EachAsync<string, IReadOnlyDictionary<string, string>>(topics, topic =>
        {
            Dictionary<string, string> settings = new(TopicOf(topic).Settings);
            settings["delete.retention.ms"] = Makes(Mistake.EternalTombstones) ? "999999999999" : settings["delete.retention.ms"];
            settings["retention.ms"] = Overlooks(Mistake.NoRetention) ? "-1" : settings["retention.ms"];
            return TopicOf(topic).HidesSettings ? throw new KafkaException(ErrorCode.TopicAuthorizationFailed) : settings;
        });

    public Task<Outcomes<TopicPartition, long>> OffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, LogBound bound) =>
        EachAsync(partitions, partition => bound switch
        {
            LogBound.Start => LogOf(partition).Start,
            LogBound.StableEnd => LogOf(partition).StableEnd,
            _ => _endsBeforeGroups.Remove(partition, out long stale) ? stale : LogOf(partition).End,
        });

    public Task<long> ConnectAsync(int broker) => CallAsync(() => ConnectionTo(broker));

    public async Task<FetchReply> FetchAsync(FetchCall call, CancellationToken cancellation)
    {
        bool isIdle = call.Follows && call.Partitions.All(from => cluster.Find(from.Partition)?.StableEnd == from.Offset);
        await command.DelayAsync(isIdle ? World.Random.Next(FollowMs / 2, FollowMs) : cluster.FetchMs, cancellation);
        return await CallAsync(() => new FetchReply(
            call.Partitions.ToDictionary(static from => from.Partition, from => Read(call, from)), ConnectionTo(call.Broker), Frame: null));
    }

    public async Task<IReadOnlyList<GroupFacts>> GroupsAsync(Predicate<string> isWanted)
    {
        if (Makes(Mistake.EndsBeforeGroups) && cluster == rules.Source)
        {
            _endsBeforeGroups = cluster.Logs.ToDictionary(static one => one.Partition, static one => one.Log.End);
            await command.DelayAsync(FollowMs, CancellationToken.None);
        }

        return await CallAsync<IReadOnlyList<GroupFacts>>(() =>
        [
            .. cluster.Groups.Where(group => isWanted(group.Key)).Select(group =>
                new GroupFacts(group.Key, IsShare: false, OffsetsOf(group.Key)) { HasMembers = cluster.ActiveGroups.Contains(group.Key) }),
        ]);
    }

    public Task RequireSupportAsync() => CallAsync(static () => true);

    public Task<CreatedTopic> CreateTopicAsync(NewTopic topic, bool onlyValidates) => CallAsync(() => Create(topic, onlyValidates));

    public Task ReplaceTopicAsync(NewTopic topic, TopicCondition replaced) => CallAsync(() =>
    {
        ModelTopic old = TopicOf(topic.Name);
        if (old.Id != replaced.TopicId || $"{old.Mirror}" != replaced.Mark)
        {
            throw new KafkaException(ErrorCode.PolicyViolation);
        }

        rules.OnDeleteTopic(topic.Name, old);
        cluster.Delete(topic.Name);
        return Create(topic, onlyValidates: false);
    });

    public Task AddPartitionsAsync(string topic, int total) => CallAsync(() => TopicOf(topic).GrowTo(total));

    public Task ConfigureTopicAsync(string topic, IReadOnlyDictionary<string, string> settings) => CallAsync(() =>
    {
        rules.OnConfigure(topic, TopicOf(topic), settings);
        settings.ToList().ForEach(pair => TopicOf(topic).Settings[pair.Key] = pair.Value);
        return true;
    });

    public Task DeleteTopicAsync(TopicFacts topic) => CallAsync(() =>
    {
        rules.OnDeleteTopic(topic.Name, TopicOf(topic.Name).Id == topic.Id ? TopicOf(topic.Name) : throw new KafkaException(ErrorCode.UnknownTopicId));
        cluster.Delete(topic.Name);
        return true;
    });

    public Task<Outcomes<TopicPartition, long>> DeleteRecordsAsync(IReadOnlyDictionary<TopicPartition, long> before) => EachAsync([.. before.Keys], partition =>
    {
        ModelLog log = LogOf(partition);
        if (before[partition] > log.End)
        {
            throw new KafkaException(ErrorCode.OffsetOutOfRange);
        }

        rules.OnDeleteRecords(partition, log, before[partition]);
        log.DeleteBefore(before[partition]);
        return log.Start;
    });

    public async Task<CopyResult[]> AppendAsync(IReadOnlyList<CopyAppend> appends, CancellationToken cancellation)
    {
        byte[][] bytes = [.. appends.Select(static append => append.Batches?.Bytes.ToArray() ?? [])];
        try
        {
            return await CallAsync(() => appends.Select((append, index) => Append(append, bytes[index])).ToArray());
        }
        catch (KafkaException lost)
        {
            return [.. appends.Select(_ => new CopyResult(lost.Code, -1, lost.Message))];
        }
    }

    public Task ChangeGroupAsync(GroupFacts changes) => CallAsync(() =>
    {
        foreach (var (partition, offset) in changes.Offsets.Where(pair => cluster.Find(pair.Key) is not null))
        {
            rules.OnCommit(changes.Id, partition, offset);
            cluster.Group(changes.Id)[partition] = offset;
        }

        return true;
    });

    public Task DeleteOffsetsAsync(GroupFacts group, IReadOnlyCollection<TopicPartition> partitions) =>
        CallAsync(() => partitions.Count(cluster.Group(group.Id).Remove));

    public Task<Dictionary<TopicPartition, MirrorProgress>> ReadProgressAsync() =>
        CallAsync(() => cluster.Progress.ToDictionary(static pair => pair.Key, static pair => MirrorProgress.Parse(pair.Value)!));

    public Task WriteProgressAsync(IReadOnlyDictionary<TopicPartition, MirrorProgress> progress) => CallAsync(() =>
    {
        foreach (var (partition, one) in progress.Where(pair => cluster.Find(pair.Key) is not null))
        {
            rules.OnProgress(partition, one);
            cluster.Progress[partition] = World.Mistake switch
            {
                Mistake.ForgottenHolds => $"{one with { LastingHold = null }}",
                Mistake.ForgottenDifferences => $"{one with { Differences = [] }}",
                Mistake.NoOffsetsAge => $"{one with { OffsetsMs = one.SinceMs }}",
                _ => $"{one}",
            };
        }

        return true;
    });

    public ValueTask DisposeAsync() => default;

    private CreatedTopic Create(NewTopic topic, bool onlyValidates)
    {
        var created = new ModelTopic(World.NewId(), topic.Configs).GrowTo(topic.Partitions ?? topic.Assignments.Length);
        created.Replicas = topic.Assignments is [var brokers, ..] ? brokers.Length : topic.ReplicationFactor ?? 1;
        created.Settings.TryAdd("min.insync.replicas", "1");
        var settings = created.Settings.Select(static pair => new ConfigEntry(pair.Key, pair.Value, ConfigSource.Unknown));
        return (onlyValidates ? !cluster.Topics.ContainsKey(topic.Name) : cluster.Topics.TryAdd(topic.Name, created))
            ? new CreatedTopic(created.Id, created.Logs.Count, (short)created.Replicas, [.. settings])
            : throw new KafkaException(ErrorCode.TopicAlreadyExists);
    }

    private bool Makes(Mistake mistake) => World.Mistake == mistake;

    private bool Overlooks(Mistake mistake) => Makes(mistake) && cluster == rules.Destination && !rules.IsDisturbed;

    private Dictionary<TopicPartition, GroupOffset> OffsetsOf(string group) => cluster.Groups[group].ToDictionary(
        static pair => pair.Key,
        pair => Overlooks(Mistake.NoTrials) && rules.Source.Group(group).TryGetValue(pair.Key, out var there) && there.Offset < pair.Value.Offset
            ? there
            : pair.Value);

    private Guid IdOf(ModelTopic topic) => Makes(Mistake.SameIds) && cluster == rules.Source ? new Guid(7, 7, 7, new byte[8]) : topic.Id;

    private long ConnectionTo(int broker) => Makes(Mistake.SameConnection) ? 0 : cluster.Starts[broker];

    private ModelTopic TopicOf(string name) => cluster.Topics.GetValueOrDefault(name) ?? throw new KafkaException(ErrorCode.UnknownTopicOrPartition);

    private ModelLog LogOf(TopicPartition partition) => cluster.Find(partition) ?? throw new KafkaException(ErrorCode.UnknownTopicOrPartition);

    private FetchResponse.PartitionData Read(FetchCall call, FetchFrom from)
    {
        ModelLog? log = cluster.Find(from.Partition);
        var data = new FetchResponse.PartitionData
        {
            ErrorCode = log switch
            {
                _ when log is null || IdOf(cluster.Topics[from.Partition.Topic]) != from.TopicId => ErrorCode.UnknownTopicId,
                _ when cluster.Topics[from.Partition.Topic].HidesRecords => ErrorCode.TopicAuthorizationFailed,
                _ when log.Leader != call.Broker => ErrorCode.NotLeaderOrFollower,
                _ when log.Epoch != from.LeaderEpoch && !Makes(Mistake.NoLeaderEpoch) => ErrorCode.FencedLeaderEpoch,
                _ when from.Offset < log.Start || from.Offset > log.End => ErrorCode.OffsetOutOfRange,
                _ => ErrorCode.None,
            },
        };
        if (data.ErrorCode == ErrorCode.None)
        {
            log!.Read(data, from.Offset, maxBatches: World.Random.Next(1, call.Follows ? 6 : 50), call.IsUncommitted);
            data.AbortedTransactions = Makes(Mistake.NoAbortedList) ? null : data.AbortedTransactions;
        }

        return data;
    }

    private CopyResult Append(CopyAppend append, byte[] bytes)
    {
        if (cluster.Find(append.Partition) is not { } log || TopicOf(append.Partition.Topic).Id != append.TopicId)
        {
            return new CopyResult(ErrorCode.UnknownTopicId, -1, null);
        }

        if (TopicOf(append.Partition.Topic).Mirror != append.Setting)
        {
            return new CopyResult(ErrorCode.PolicyViolation, -1, null);
        }

        if (append.Batches is { } batches && batches.ExpectedEnd != log.End && !Makes(Mistake.NoExpectedEnd))
        {
            return new CopyResult(ErrorCode.OffsetOutOfRange, log.End, null);
        }

        for (ReadOnlyMemory<byte> rest = bytes; !rest.IsEmpty; rest = rest[RecordFrames.SizeOfFirst(rest.Span)..])
        {
            using BatchRecords batch = BatchRecords.Open(rest, int.MaxValue);
            Entry[] entries = rules.OnAppend(append.Partition, log, batch);
            log.AppendCopy(batch.Header.BaseOffset, batch.Header.LastOffset, entries);
        }

        return new CopyResult(ErrorCode.None, log.End, null);
    }

    private async Task<Outcomes<TKey, TValue>> EachAsync<TKey, TValue>(IReadOnlyCollection<TKey> keys, Func<TKey, TValue> serve)
        where TKey : notnull
    {
        try
        {
            return keys.Count == 0 ? ServeAll(serve) : await CallAsync(() => ServeAll(serve));
        }
        catch (KafkaException lost)
        {
            return ServeAll(_ => throw lost);
        }

        Outcomes<TKey, TValue> ServeAll(Func<TKey, TValue> one) => new([.. keys.Select(key => KeyValuePair.Create(key, Try(() => one(key))))]);
    }

    private static Outcome<T> Try<T>(Func<T> serve)
    {
        try
        {
            return new Outcome<T>(serve());
        }
        catch (KafkaException refusal)
        {
            return new Outcome<T>(refusal);
        }
    }

    private async Task<T> CallAsync<T>(Func<T> serve)
    {
        // A killed process sends nothing more.
        await command.DelayAsync(0, CancellationToken.None);
        World.Calls++;
        command.MaybeKill();
        await World.WaitAsync(Delay());
        Outcome<T>? outcome = cluster.IsDown || World.Chance(World.Loss) ? null : Try(serve);
        await command.DelayAsync(Delay(), CancellationToken.None);
        return outcome is null || World.Chance(World.Loss)
            ? throw new KafkaException(ErrorCode.NetworkException, $"The connection to {Name} was lost.")
            : outcome.Value;
    }

    private int Delay() => World.Random.Next(1, World.Chance(0.01) ? 1500 : 25);
}
