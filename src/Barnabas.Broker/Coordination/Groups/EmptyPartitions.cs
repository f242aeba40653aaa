using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using OffsetFetchResponseGroup = Barnabas.Protocol.Messages.OffsetFetchResponse.OffsetFetchResponseGroup;
using OffsetFetchResponsePartitions = Barnabas.Protocol.Messages.OffsetFetchResponse.OffsetFetchResponsePartitions;
using PartitionOffsets = Barnabas.Coordination.Groups.Offsets.PartitionOffsets;

namespace Barnabas.Broker.Groups;

/// <summary>
/// Asks the partitions' leaders what <see cref="RecordedStarts"/> needs to know. After a failure, the client's reset policy applies.
/// Thread-safe.
/// </summary>
/// <remarks>
/// A group that gets records and never commits relies on its reset policy. Its starts are withdrawn, because it would
/// otherwise read all those records again after every restart or rebalance.
/// </remarks>
internal sealed class EmptyPartitions(GroupCoordinator groups, EndOffsets endOffsets, PartitionTable partitions, NodeTasks tasks)
{
    /// <summary>How long a group may take for its first commit. By default, Kafka's clients have that long for one poll's records.</summary>
    public static readonly TimeSpan ReviewInterval = TimeSpan.FromMinutes(5);

    /// <summary>A leader that hangs delays a member's request for no longer than this. The work then goes on in the background.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(500);

    /// <summary>The groups that had records but no commit at the last review.</summary>
    private volatile HashSet<string> _overdue = [];

    /// <summary>Records the starts of the empty partitions for which a fetch has found no offset. The response stays as it is.</summary>
    public async Task OnFetchedAsync(RequestContext context, OffsetFetchResponseGroup fetched)
    {
        string group = fetched.GroupId;
        if (!fetched.Topics.Exists(static topic => topic.Partitions.Exists(HasNoOffset)) || !context.Has(Right.ReadGroup, group))
        {
            return;
        }

        var subscribed = await groups.AskAsync<HashSet<string>>(
            group, (shard, decision, reply) => decision.Reply(reply, shard.Offsets.Starts.TopicsOf(group))).ConfigureAwait(false);
        List<(string Topic, int Partition)> missing =
        [
            .. from topic in fetched.Topics
               where subscribed.Response?.Contains(topic.Name) == true && context.Has(Right.ReadTopic, topic.Name)
               from partition in topic.Partitions
               where HasNoOffset(partition)
               select (topic.Name, partition.PartitionIndex),
        ];
        if (missing.Count > 0)
        {
            string owner = context.Connection.MemoryOwner;
            await RunAsync("recording the starts of empty partitions", () => RecordAsync(owner, group, missing)).ConfigureAwait(false);
        }
    }

    /// <summary>Withdraws the starts of a group whose last member has left without committing the records that it got.</summary>
    public Task OnLeftAsync(string group) => RunAsync("withdrawing the starts of a group without commits", async () =>
    {
        if (await HasUncommittedRecordsAsync(group, isEmpty: true).ConfigureAwait(false))
        {
            await WithdrawAsync(group).ConfigureAwait(false);
        }
    });

    /// <summary>Withdraws the starts of the running groups that have had records since the last review, and still have no commit.</summary>
    public async Task ReviewAsync()
    {
        ConcurrentQueue<string> running = [];
        await groups.SampleAsync(Collect, ReviewInterval / 10, tasks.Time).ConfigureAwait(false);
        HashSet<string> overdue = [];
        foreach (string group in running.Order(StringComparer.Ordinal))
        {
            if (!await HasUncommittedRecordsAsync(group, isEmpty: false).ConfigureAwait(false))
            {
                continue;
            }

            if (_overdue.Contains(group))
            {
                await WithdrawAsync(group).ConfigureAwait(false);
            }
            else
            {
                overdue.Add(group);
            }
        }

        _overdue = overdue;

        void Collect(GroupShard shard, Decision decision)
        {
            foreach (string group in shard.Offsets.Starts.RunningWithoutCommits())
            {
                running.Enqueue(group);
            }
        }
    }

    private static bool HasNoOffset(OffsetFetchResponsePartitions partition) => partition is { CommittedOffset: < 0, ErrorCode: ErrorCode.None };

    private async Task RunAsync(string name, Func<Task> work) =>
        await tasks.RunAsync(name, work).WaitAsync(MaxWait, tasks.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RecordAsync(string owner, string group, List<(string Topic, int Partition)> missing)
    {
        BoundsTable logs = await BoundsOfAsync(missing).ConfigureAwait(false);
        ReadOnlyMemory<PartitionStart> left = missing.Distinct().Select(id => StartIfEmpty(logs, id.Topic, id.Partition)).OfType<PartitionStart>().ToArray();
        while (!left.IsEmpty)
        {
            var record = groups.WithinBudget<StrongBox<int>>(
                owner,
                group,
                _ => (long)left.Length * PartitionOffsets.BytesPerOffset,
                (shard, decision, reply) => decision.Reply(reply, new StrongBox<int>(shard.Offsets.Starts.Record(decision, group, left.Span))));
            var answer = await tasks.UntilStopping(groups.AskAsync(group, record)).ConfigureAwait(false);
            left = left[(answer.Response?.Value ?? left.Length)..];
        }
    }

    /// <summary>Whether a group that is empty, or one that is not, has no commit although records follow one of its starts.</summary>
    private async Task<bool> HasUncommittedRecordsAsync(string group, bool isEmpty)
    {
        List<PartitionStart> starts = await AskAsync<List<PartitionStart>>(
            group,
            (shard, _) => shard.Groups.Find(group)?.IsEmpty == isEmpty ? shard.Offsets.Starts.OfGroupWithoutCommits(group) : [])
            .ConfigureAwait(false) ?? [];
        BoundsTable logs = await BoundsOfAsync(starts.Select(static start => (start.Topic, start.Partition))).ConfigureAwait(false);
        return starts.Exists(start => BoundsTable.BoundsIn(logs.Of(start.Topic), start.Partition).End > start.Offset);
    }

    private async Task WithdrawAsync(string group)
    {
        bool hasMore = true;
        while (hasMore)
        {
            var isDone = await AskAsync(group, (shard, decision) => new StrongBox<bool>(shard.Offsets.Starts.TryWithdraw(decision, group)))
                .ConfigureAwait(false);
            hasMore = isDone is { Value: false };
        }
    }

    /// <summary>Returns null if the coordinator has failed or moved.</summary>
    private async Task<T?> AskAsync<T>(string group, Func<GroupShard, Decision, T> decide)
        where T : class
    {
        var asking = groups.AskAsync<T>(group, (shard, decision, reply) => decision.Reply(reply, decide(shard, decision)));
        return (await tasks.UntilStopping(asking).ConfigureAwait(false)).Response;
    }

    private async Task<BoundsTable> BoundsOfAsync(IEnumerable<(string Topic, int Partition)> wanted)
    {
        BoundsTable logs = endOffsets.NewTable();
        foreach (var (topic, partition) in wanted)
        {
            BoundsTable.Choose(logs.Of(topic), partition);
        }

        await endOffsets.FillAsync(logs).ConfigureAwait(false);
        return logs;
    }

    private PartitionStart? StartIfEmpty(BoundsTable logs, string topic, int index)
    {
        var bounds = BoundsTable.BoundsIn(logs.Of(topic), index);
        if (bounds.Start is not { } start || bounds.End != start)
        {
            return null;
        }

        // A new leader's high watermark may lag behind its records. Other brokers refuse to answer until it has caught up.
        bool hasRecords = partitions.Find(topic, index, out Partition? led) == ErrorCode.None && led!.Log.LogEndOffset != start;
        return hasRecords ? null : new PartitionStart(topic, logs.Image.Find(topic)!.Id, index, start);
    }
}
