using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;

namespace Barnabas.Operations.Lag;

/// <summary>Puts a group's lag and a topic's open transactions into words, for <c>why</c> and the console. Stateless.</summary>
internal static class LagEvents
{
    private static readonly TimeSpan Timeout = LogBoundsLookup.ShortTimeout;

    /// <summary>Finds the ages of a group's lag, with or without waiting.</summary>
    public delegate Task<LagAges> AgeLookup(IReadOnlyCollection<GroupPlace> places);

    /// <summary>Returns the present state as events, and says if it could not be read.</summary>
    public static async Task<(List<HistoryEvent> Events, string? Gap)> FindAsync(
        IAdminClient admin, HistoryQuery query, AgeLookup findAges, long nowMs, CancellationToken cancellation, bool mayHaveGroups = false)
    {
        try
        {
            // Looking for a coordinator would create the offsets topic in a cluster that has never had a group.
            if (query.Kind == HistoryKind.Group && !mayHaveGroups && await LacksOffsetsTopicAsync(admin, cancellation).ConfigureAwait(false))
            {
                return ([], null);
            }

            (List<HistoryEvent> events, string? gap) = query.Kind switch
            {
                HistoryKind.Group => await OfGroupAsync(admin, query.Name, findAges, nowMs, cancellation).ConfigureAwait(false),
                HistoryKind.Topic => (await OfTopicAsync(admin, query, nowMs, cancellation).ConfigureAwait(false), null),
                _ => (new List<HistoryEvent>(), null),
            };
            return ([.. events.OrderBy(static one => one.Topic, StringComparer.Ordinal).ThenBy(static one => one.Partition)], gap);
        }
        catch (KafkaException e) when (!cancellation.IsCancellationRequested)
        {
            bool hasNoOffsets = e.Code is ErrorCode.GroupIdNotFound or ErrorCode.InconsistentGroupProtocol
                or ErrorCode.UnsupportedVersion or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException;
            return ([], hasNoOffsets ? null : $"The present offsets are unknown. {e.Message}");
        }
    }

    /// <summary>Most users may not describe that topic, so brokers log this as a denial.</summary>
    private static async Task<bool> LacksOffsetsTopicAsync(IAdminClient admin, CancellationToken cancellation)
    {
        var options = new DescribeTopicsOptions { Timeout = Timeout };
        var described = await admin.DescribeTopicsAsync(["__consumer_offsets"], options, cancellation).ConfigureAwait(false);
        return described.Values.Single().Error?.Code == ErrorCode.UnknownTopicOrPartition;
    }

    private static async Task<(List<HistoryEvent> Events, string? Gap)> OfGroupAsync(
        IAdminClient admin, string name, AgeLookup findAges, long nowMs, CancellationToken cancellation)
    {
        var probe = new DescribeTopicsOptions { Timeout = Timeout };
        ConsumerGroupDescription group = await DescribeAsync(admin, name, cancellation).ConfigureAwait(false);
        var listing = new ListGroupOffsetsOptions { Timeout = Timeout };
        var commits = (await admin.ListConsumerGroupOffsetsAsync(name, null, listing, cancellation).ConfigureAwait(false))
            .EnsureSuccess().ToDictionary(static pair => pair.Key, static pair => pair.Value?.Offset);
        var lookup = new LogBoundsLookup(admin, Timeout, cancellation);
        var assigned = group.Members.SelectMany(static member => member.Assignment);
        HashSet<TopicPartition> read = [.. commits.Keys, .. assigned];
        string[] names = [.. read.Select(static id => id.Topic).Distinct()];
        var topics = await admin.DescribeTopicsAsync(names, probe, cancellation).ConfigureAwait(false);
        var leaders = TopicDescriptionCalls.LeadersOf(topics.Values.Where(static topic => topic.IsSuccess).Select(static topic => topic.Value));
        if (!group.IsSimple)
        {
            read.UnionWith(
                from topic in topics
                where topic.Value.IsSuccess
                from partition in topic.Value.Value.Partitions
                select new TopicPartition(topic.Key, partition.Partition));
        }

        var logs = await lookup.ReadAsync(read).ConfigureAwait(false);
        var positions = await lookup.PositionsAsync(group, commits, logs, nowMs).ConfigureAwait(false);
        bool hasStopped = group is { State: GroupState.Empty, IsSimple: false };
        var places = positions.Select(one => GroupPlace.Of(name, one.Key, leaders.GetValueOrDefault(one.Key, -1), one.Value, hasStopped));
        LagAges ages = await findAges([.. places.OfType<GroupPlace>()]).ConfigureAwait(false);

        // A member that died just before the first look has missed a heartbeat by now.
        bool looksAgain = !group.Members.IsEmpty && ages.OldestOf(name) is { IsStuck: true };
        ConsumerGroupDescription later = looksAgain ? await DescribeAsync(admin, name, cancellation).ConfigureAwait(false) : group;
        var silent = SilentMembers.Of(group.Members, later.Members);
        int coordinator = group.Coordinator.Id;
        GroupState state = group.State;
        List<HistoryEvent> events =
        [
            .. from position in positions
               where position.Value is not { Lag: 0, Reasons: LagReasons.None }
               let text = Sentence(position.Key, position.Value, ages.Find(name, position.Key), state, silent.OwnerOf(position.Key))
               select EventOf(nowMs, coordinator, position.Key, text),
        ];
        return (events, ages.Gap);
    }

    private static async Task<ConsumerGroupDescription> DescribeAsync(IAdminClient admin, string name, CancellationToken cancellation)
    {
        var options = new DescribeGroupsOptions { Timeout = Timeout };
        var consumers = (await admin.DescribeConsumerGroupsAsync([name], options, cancellation).ConfigureAwait(false))[name];
        return consumers.Error?.Code == ErrorCode.GroupIdNotFound || consumers.Value.State == GroupState.Dead
            ? (await admin.DescribeStreamsGroupsAsync([name], options, cancellation).ConfigureAwait(false))[name].Value.AsConsumers()
            : consumers.Value;
    }

    private static async Task<List<HistoryEvent>> OfTopicAsync(IAdminClient admin, HistoryQuery query, long nowMs, CancellationToken cancellation)
    {
        var options = new DescribeTopicsOptions { Timeout = Timeout };
        var topics = await admin.DescribeTopicsAsync([query.Name], options, cancellation).ConfigureAwait(false);
        var leaders = topics[query.Name].Value.Partitions
            .Where(one => one.Leader is not null && (query.Partition < 0 || query.Partition == one.Partition))
            .ToDictionary(one => new TopicPartition(query.Name, one.Partition), static one => one.Leader!.Id);
        var lookup = new LogBoundsLookup(admin, Timeout, cancellation);
        var logs = await lookup.ReadAsync(leaders.Keys).ConfigureAwait(false);
        var held = await lookup.HeldAsync(logs, nowMs).ConfigureAwait(false);
        return [.. held.Select(log => EventOf(nowMs, leaders[log.Key], log.Key, log.Value.Hold!))];
    }

    private static string Sentence(
        TopicPartition partition, GroupPosition position, UnreadRecord? oldest, GroupState state, ConsumerGroupMember? silent)
    {
        string lag = position.Lag is { } known ? $"{known}" : "unknown";
        string owner = position.Owner is { } client ? $"client {HistoryText.Printable(client)}" : "no member";
        string facts = $"the lag is {lag}, and {owner} has the partition";
        facts += position.Explanation is { } reasons ? $"; {reasons}" : "";
        facts += oldest is null ? "" : $"; the oldest unread record is {oldest.Age} old";
        if (silent is not null)
        {
            return $"{facts}. {SilentMembers.Explain(silent)}";
        }

        string standstill = state == GroupState.Empty ? "stopped" : "stuck";
        return oldest is { IsStuck: true }
            ? $"{standstill} at offset {oldest.Offset}: {facts}. To see that record, run: {LagAges.CommandFor(partition, oldest)}"
            : facts;
    }

    private static HistoryEvent EventOf(long nowMs, int node, TopicPartition id, string text) =>
        new(nowMs, node, text) { Topic = id.Topic, Partition = id.Partition };
}
