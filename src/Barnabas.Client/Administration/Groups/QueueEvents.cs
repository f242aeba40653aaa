using System.Globalization;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.History;

namespace Barnabas.Client.Administration.Groups;

/// <summary>Puts the present state of share partitions into words, for <c>barnabas why</c> and the console. Stateless.</summary>
internal static class QueueEvents
{
    /// <summary>The lag and the members come from coordinators, which may be the part that has failed. The rest is shown without them.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Describes the share partitions that a query concerns, adding their lag and the names of their consumers to the leaders' report.</summary>
    public static async Task<List<HistoryEvent>> FindAsync(
        IAdminClient admin, HistoryQuery query, HistoryReport report, long nowMs, CancellationToken cancellation)
    {
        var statuses = report.Queues.ToLookup(static queue => queue.Group);

        // No leader has loaded a queue without consumers, but it may have lag.
        string[] names = query.Kind == HistoryKind.Group ? [query.Name] : [.. statuses.Select(static group => group.Key).Order(StringComparer.Ordinal)];
        if (names is [] || report.Events.Count + report.Queues.Count == 0)
        {
            return [];
        }

        var groups = await admin.DescribeShareGroupsAsync(names, new() { Timeout = Timeout }, cancellation).ConfigureAwait(false);
        var wanted = names.Where(name => groups[name].IsSuccess).ToDictionary(static name => name, static IReadOnlyCollection<TopicPartition>? (_) => null);
        var offsets = await admin.ListShareGroupOffsetsAsync(wanted, new() { Timeout = Timeout }, cancellation).ConfigureAwait(false);
        List<HistoryEvent> events = [];
        foreach (string name in names)
        {
            var group = groups[name].IsSuccess ? groups[name].Value : null;
            var lags = LagsOf(offsets.GetValueOrDefault(name));
            List<QueueStatus> queues = [.. statuses[name]];
            HashSet<TopicPartition> loaded = [.. queues.Select(static queue => new TopicPartition(queue.Topic, queue.Partition))];
            if (query.Kind == HistoryKind.Group && group is not null)
            {
                var unloaded = lags.Keys.Except(loaded);
                queues.AddRange(unloaded.Select(partition => new QueueStatus(name, partition.Topic, partition.Partition) { Leader = group.Coordinator.Id }));
                if ((await DeadLetterSetting.FindAsync(admin, name, Timeout, cancellation).ConfigureAwait(false)).Warning is { } warning)
                {
                    events.Add(new(nowMs, group.Coordinator.Id, HistoryText.Printable(warning)));
                }
            }

            string prefix = query.Kind == HistoryKind.Group ? "" : $"share group {HistoryText.Printable(name)}: ";
            foreach (var queue in queues.OrderBy(static queue => queue.Topic, StringComparer.Ordinal).ThenBy(static queue => queue.Partition))
            {
                long? lag = lags.GetValueOrDefault(new(queue.Topic, queue.Partition));
                bool isReported = loaded.Contains(new(queue.Topic, queue.Partition)) || report.UnknownNodes.Count == 0;
                events.AddRange(Sentences(queue, lag, group, isReported)
                    .Select(text => new HistoryEvent(nowMs, queue.Leader, prefix + text) { Topic = queue.Topic, Partition = queue.Partition }));
            }
        }

        return events;
    }

    /// <summary>Says what the first unsettled record waits for, or returns null if no delivered record is unsettled.</summary>
    /// <param name="queue">The share partition.</param>
    /// <param name="group">Its group, if it could be described.</param>
    public static string? Head(QueueStatus queue, ConsumerGroupDescription? group)
    {
        string seconds = (Math.Max(0, queue.RemainingMs) / 1000.0).ToString("0.# s", CultureInfo.InvariantCulture);
        string delivery = queue.GivesUp ? $"delivery {queue.DeliveryCount} of {queue.DeliveryLimit}" : $"delivery {queue.DeliveryCount}";
        string? state = queue.Head switch
        {
            QueueHead.Acquired => $"is held by {HolderOf(queue, group)} in {delivery}; its lock expires in {seconds}",
            QueueHead.Released when queue.RemainingMs > 0 => $"was released after {delivery}; its back-off ends in {seconds}",
            QueueHead.Released when queue.DeliveryCount > 0 => $"was released after {delivery}, and waits for a consumer",
            QueueHead.Released => "waits for a consumer",
            QueueHead.Archiving => "waits to be written as a dead letter",
            QueueHead.Writing => "waits for the share coordinator to store its new state",
            _ => null,
        };
        return state is null ? null
            : queue.IsCrowded ? $"too many records have failed, so new ones wait; the oldest, offset {queue.StartOffset}, {state}"
            : queue.IsFull ? $"offset {queue.StartOffset} holds the queue up (share.partition.max.record.locks is reached): it {state}"
            : $"the oldest unsettled record, offset {queue.StartOffset}, {state}";
    }

    /// <summary>Says why dead letters cannot be written, or returns null if they can.</summary>
    public static string? Problem(QueueStatus queue) =>
        queue.DeadLetterProblem is { } problem ? $"dead letters cannot be written, and are retried: {HistoryText.Printable(problem)}" : null;

    /// <summary>Says how many jobs keep failing and for how long, or returns null if none does.</summary>
    public static string? Failing(QueueStatus queue)
    {
        string time = Wording.Duration(queue.FailingMs / 1000);
        return queue.Failing switch
        {
            0 => null,
            1 => $"1 job keeps failing, for {time}; see barnabas jobs list",
            _ => $"{Wording.Count(queue.Failing, "job")} keep failing, the oldest for {time}; see barnabas jobs list",
        };
    }

    private static IEnumerable<string> Sentences(QueueStatus queue, long? lag, ConsumerGroupDescription? group, bool isReported)
    {
        if (queue.IsIdle && lag is null or 0)
        {
            return [];
        }

        string?[] figures =
        [
            lag is null ? "the lag is unknown" : $"the lag is {lag}",
            isReported ? $"{queue.Acquired} in flight" : null,
            queue.Released > 0 ? $"{queue.Released} waiting for redelivery" : null,
            queue.Archiving > 0 ? $"{DeadLetters(queue.Archiving)} waiting" : null,
            queue.DeadLetters > 0 ? $"{DeadLetters(queue.DeadLetters)} written" : null,
            group is { Members.IsEmpty: true } ? "and the group has no members" : null,
        ];
        return new[] { string.Join(", ", figures.OfType<string>()), Head(queue, group), Failing(queue), Problem(queue) }.OfType<string>();
    }

    private static string DeadLetters(long count) => count == 1 ? "1 dead letter" : $"{count} dead letters";

    private static string HolderOf(QueueStatus queue, ConsumerGroupDescription? group)
    {
        var member = group?.Members.FirstOrDefault(member => member.MemberId == queue.Holder);
        string client = member is null ? "" : $" (client {member.ClientId} at {member.Host.TrimStart('/')})";
        return HistoryText.Printable($"member {queue.Holder}{client}");
    }

    private static Dictionary<TopicPartition, long?> LagsOf(Outcome<Outcomes<TopicPartition, SharePartitionOffset?>>? offsets) => offsets is { IsSuccess: true }
        ? offsets.Value.Where(static pair => pair.Value.IsSuccess).ToDictionary(static pair => pair.Key, static pair => pair.Value.Value?.Lag)
        : [];
}
