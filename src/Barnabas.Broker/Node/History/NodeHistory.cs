using Barnabas.Coordination.Groups;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Context;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.History;

/// <summary>What this node remembers of its partitions, groups and producers. It is kept in memory, and no decision depends on it. Thread-safe.</summary>
internal sealed class NodeHistory(int nodeId, TimeProvider time)
{
    private const int MiB = 1024 * 1024;

    /// <summary>By <see cref="HistoryKind"/>. Each has its own budget, so that short-lived groups do not push out the partitions.</summary>
    private readonly EventRings[] _rings = [new(8 * MiB), new(4 * MiB), new(MiB), new(MiB)];

    private readonly EventRings _ofBalancer = new(MiB);

    public ChangeHistory Changes { get; } = new(nodeId, time);

    /// <summary>Describes what the balancer is doing, if it runs on this broker.</summary>
    public Func<IEnumerable<string>>? BalancerStatus { get; set; }

    /// <summary>Describes what a group is waiting for now. Set before the node starts.</summary>
    public Func<string, Task<List<string>>>? GroupStatus { get; set; }

    /// <summary>Describes the share partitions that this broker has loaded: those of one group, or all if it is null. Set before the node starts.</summary>
    public Func<string?, List<QueueStatus>>? Queues { get; set; }

    /// <summary>Describes the stalls of the disks that hold a topic's replicas. Set before the node starts.</summary>
    public Func<HistoryQuery, IEnumerable<HistoryEvent>>? DiskStatus { get; set; }

    /// <summary>Describes how long writes wait for all disks, or for those of a topic. Set before the node starts.</summary>
    public Func<HistoryQuery, IEnumerable<HistoryEvent>>? FlushStatus { get; set; }

    /// <summary>Describes the two tiers of a topic's partitions. Null without a remote store.</summary>
    public Func<HistoryQuery, IEnumerable<HistoryEvent>>? TieringStatus { get; set; }

    /// <summary>Says how old the saved copy of a topic is.</summary>
    public Func<HistoryQuery, IEnumerable<HistoryEvent>>? BackupStatus { get; set; }

    /// <summary>Describes what the leaderless partitions of a topic wait for, on all brokers. Set before the node starts.</summary>
    public Func<HistoryQuery, Task<List<(int Partition, string Text)>>>? ElectionStatus { get; set; }

    /// <summary>Describes the memory budget for one owner or, if the name is empty, for all.</summary>
    public Func<string, Task<List<(string Text, string? Topic)>>>? MemoryStatus { get; set; }

    /// <summary>Finds what the replicas of a topic remember of their appends. Set before the node starts.</summary>
    public Func<string, IEnumerable<AppendTimes>>? Appends { get; set; }

    public List<HistoryEvent> Find(HistoryQuery query) =>
        query.Kind is HistoryKind.Queues or HistoryKind.Memory or HistoryKind.Changes or HistoryKind.Appends or HistoryKind.Disks
            ? []
            : Of(query.Kind).Find(query.Name, query.Partition);

    public List<AppendSpan> FindAppends(HistoryQuery query) => query.Kind == HistoryKind.Appends && Appends is { } appends
        ? [.. appends(query.Name).SelectMany(times => times.Around(query.TimeMs))]
        : [];

    /// <summary>The share partitions on this broker that a query concerns.</summary>
    public IEnumerable<QueueStatus> FindQueues(HistoryQuery query)
    {
        var found = Queues is not { } queues ? [] : query.Kind switch
        {
            HistoryKind.Group => queues(query.Name),
            HistoryKind.Topic => queues(null).FindAll(queue => queue.Topic == query.Name && (query.Partition < 0 || queue.Partition == query.Partition)),
            HistoryKind.Queues => queues(query.Name.Length == 0 ? null : query.Name).FindAll(static queue => !queue.IsIdle),
            _ => [],
        };
        return found.Select(queue => queue with
        {
            Leader = nodeId,
            Holder = queue.Holder is { } holder ? HistoryText.Printable(holder) : null,
            DeadLetterProblem = queue.DeadLetterProblem is { } problem ? HistoryText.Printable(problem) : null,
        });
    }

    /// <summary>What has not happened yet leaves no event, so it is looked up for each query.</summary>
    public async Task<IEnumerable<HistoryEvent>> FindPendingAsync(HistoryQuery query) => query.Kind switch
    {
        HistoryKind.Group when GroupStatus is { } status => (await status(query.Name).ConfigureAwait(false)).Select(Now),
        HistoryKind.Memory when MemoryStatus is { } status =>
            (await status(query.Name).ConfigureAwait(false)).Select(line => Now(line.Text) with { Topic = line.Topic }),
        HistoryKind.Balancer when BalancerStatus is { } status => status().Select(Now),
        HistoryKind.Disks when FlushStatus is { } status => status(query),
        HistoryKind.Topic => (DiskStatus?.Invoke(query) ?? []).Concat(TieringStatus?.Invoke(query) ?? [])
            .Concat(FlushStatus?.Invoke(query) ?? [])
            .Concat(BackupStatus?.Invoke(query) ?? [])
            .Concat(await FindElectionsAsync(query).ConfigureAwait(false)),
        _ => [],
    };

    public void Add(GroupEvent happened) => Add(HistoryKind.Group, happened.Group, happened.Text);

    public void Add(PartitionEvent happened) => Add(happened.Partition, happened.Text, happened.GetType().Name);

    /// <summary>Records an event for a group or a transactional id.</summary>
    public void Add(HistoryKind kind, string name, string text)
    {
        var happened = Now(text);
        Of(kind).Add(name, -1, happened, happened.Text);
    }

    /// <summary>Records an event for a replica on this broker. Of consecutive events of one sort, only the last is kept.</summary>
    public void Add(TopicPartition id, string text, string sort) =>
        Of(HistoryKind.Topic).Add(id.Topic, id.Partition, Now(text) with { Topic = id.Topic, Partition = id.Partition }, sort);

    /// <summary>Records an event of the balancer, also for its partition if it has one.</summary>
    public void AddOfBalancer(string? topic, int partition, string text)
    {
        _ofBalancer.Add("", -1, Now(text) with { Topic = topic, Partition = partition }, $"{topic} {partition} {text}");
        if (topic is not null)
        {
            Add(new TopicPartition(topic, partition), $"{text} (balancer)", text);
        }
    }

    /// <summary>Records a decision of the controller.</summary>
    public void Add(HistoryEvent decision) =>
        Of(HistoryKind.Topic).Add(decision.Topic!, decision.Partition, decision with { Text = HistoryText.Printable(decision.Text) }, sort: null);

    /// <summary>A share group's give-ups have a ring of their own, so that its rebalances do not push them out.</summary>
    public void OnGivenUp(string group, TopicPartition id, string text) =>
        Of(HistoryKind.Group).Add(group, 0, Now(text) with { Topic = id.Topic, Partition = id.Partition }, sort: null);

    /// <summary>Records a batch that a partition refused or already had, both for the partition and for its producer.</summary>
    public void OnNotAppended(TopicPartition id, ReadOnlySpan<byte> batch, in AppendResult result)
    {
        long producerId = batch.Length >= RecordBatchHeader.Size ? new RecordBatchHeader(batch).ProducerId : -1;
        string what = producerId < 0 ? "a batch" : $"a batch of producer {producerId}";
        string error = ErrorTable.Get(result.ErrorCode).Name;
        string text = result.IsDuplicate ? $"ignored {what} that was sent again: it is already at offset {result.BaseOffset}" : $"refused {what} with {error}: {result.ErrorMessage}";
        Add(id, text, nameof(OnNotAppended));
        if (producerId >= 0)
        {
            Of(HistoryKind.Producer).Add($"{producerId}", -1, Now(text) with { Topic = id.Topic, Partition = id.Partition }, $"{id} {error}");
        }
    }

    private async Task<List<HistoryEvent>> FindElectionsAsync(HistoryQuery query)
    {
        var waits = query.IsLocal || ElectionStatus is null ? [] : await ElectionStatus(query).ConfigureAwait(false);
        return waits.ConvertAll(wait => Now(wait.Text) with { Topic = query.Name, Partition = wait.Partition });
    }

    private EventRings Of(HistoryKind kind) => kind == HistoryKind.Balancer ? _ofBalancer : _rings[(int)kind];

    private HistoryEvent Now(string text) => new(time.GetUtcNow().ToUnixTimeMilliseconds(), nodeId, HistoryText.Printable(text));
}
