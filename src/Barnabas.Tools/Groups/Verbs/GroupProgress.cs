using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Topics;
using Barnabas.Operations.Lag;
using Barnabas.Protocol.History;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary>Where a group of any type stands in its partitions. Immutable.</summary>
/// <param name="Listing">The group.</param>
/// <param name="Rows">Null if its offsets are unknown.</param>
internal sealed record GroupProgress(GroupListing Listing, GroupProgress.Row[]? Rows)
{
    public string Name => Listing.GroupId;

    public string? Type => Listing.Type?.ToString();

    public string? State => Listing.State?.ToString();

    public bool IsQueue => Listing.Type == GroupType.Share;

    /// <summary>Whether the members are not consumers, but the workers of Kafka Connect or of a similar system.</summary>
    public bool HasWorkers => Listing is { Type: null or GroupType.Classic, ProtocolType: not ("" or "consumer") };

    public static async Task<GroupProgress[]> OfAllAsync(Invocation run, IAdminClient admin)
    {
        var groups = await admin.ListGroupsAsync(new ListGroupsOptions { CachesCoordinators = true }, run.Cancellation).ConfigureAwait(false);
        return await ReadAsync(run, admin, [.. groups.OrderBy(static group => group.GroupId, StringComparer.Ordinal)]).ConfigureAwait(false);
    }

    /// <summary>The partitions in which records wait.</summary>
    public IEnumerable<GroupPlace> Places => (Rows ?? []).Select(static row => row.Place).OfType<GroupPlace>();

    /// <summary>The members that have partitions.</summary>
    public IEnumerable<ConsumerGroupMember> Owners =>
        (Rows ?? []).Select(static row => row.Owner).OfType<ConsumerGroupMember>().DistinctBy(static member => member.MemberId);

    /// <summary>Comes last, so that scripts find the other columns where they were.</summary>
    public static string AgeColumn(Invocation run) => run.Results.Form == OutputForm.Json ? "Age Ms" : "Age";

    public static object? AgeCell(Invocation run, UnreadRecord? oldest) => run.Results.Form == OutputForm.Json ? oldest?.AgeMs : oldest?.Age;

    /// <exception cref="ToolException">The group does not exist, or its offsets are unknown.</exception>
    public static async Task<GroupProgress> OfAsync(Invocation run, IAdminClient admin, string name) =>
        await FindAsync(run, admin, name, static guess => throw new ToolException(guess)).ConfigureAwait(false);

    /// <summary>
    /// A group of workers has no rows. Nor has a group that does not exist, and <paramref name="onMissing"/> then receives a sentence
    /// with similar names.
    /// </summary>
    /// <exception cref="ToolException">The group's offsets are unknown.</exception>
    public static async Task<GroupProgress> FindAsync(Invocation run, IAdminClient admin, string name, Action<string> onMissing)
    {
        var groups = await admin.ListGroupsAsync(new ListGroupsOptions { CachesCoordinators = true }, run.Cancellation).ConfigureAwait(false);
        if (groups.FirstOrDefault(group => group.GroupId == name) is not { } found)
        {
            onMissing($"There is no group '{name}': {Suggestion.For(name, groups.Select(static group => group.GroupId), "see 'barnabas groups list'")}");
            return new GroupProgress(new GroupListing(name, "", null, null), []);
        }

        if (new GroupProgress(found, []) is { HasWorkers: true } workers)
        {
            return workers;
        }

        return await ReadAsync(run, admin, [found]).ConfigureAwait(false) is [{ Rows: not null } progress]
            ? progress
            : throw new ToolException($"The offsets of {name} cannot be read: check that you may describe the group.");
    }

    private static async Task<GroupProgress[]> ReadAsync(Invocation run, IAdminClient admin, GroupListing[] groups)
    {
        List<string> notes = [];
        var consumers = await GroupCommits.ReadAsync(admin, groups, notes, run.Cancellation).ConfigureAwait(false);
        var shares = groups.Where(static group => group.Type == GroupType.Share)
            .ToDictionary(static group => group.GroupId, static IReadOnlyCollection<TopicPartition>? (_) => null);
        var queues = (await admin.ListShareGroupOffsetsAsync(shares, null, run.Cancellation).ConfigureAwait(false))
            .Where(static queue => queue.Value.IsSuccess)
            .ToDictionary(static queue => queue.Key, static queue => queue.Value.Value);
        var names = consumers.Values.SelectMany(static group => group.Partitions(static _ => false))
            .Concat(queues.Values.SelectMany(static offsets => offsets.Keys))
            .Select(static id => id.Topic);
        var described = await admin.DescribeTopicsAsync(names.Distinct(), null, run.Cancellation).ConfigureAwait(false);
        TopicDescription[] topics = [.. described.Values.Where(static topic => topic.IsSuccess).Select(static topic => topic.Value)];
        var logs = await KnownTopic.LogsAsync(run, admin, topics).ConfigureAwait(false);
        var leaders = TopicDescriptionCalls.LeadersOf(topics);
        notes.ForEach(run.Context.Error.WriteLine);
        return Array.ConvertAll(groups, group => new GroupProgress(
            group,
            (OfConsumers(consumers.GetValueOrDefault(group.GroupId)) ?? OfQueue(group.GroupId, queues.GetValueOrDefault(group.GroupId)))
                ?.OrderBy(static row => row.Partition.Topic, StringComparer.Ordinal).ThenBy(static row => row.Partition.Partition).ToArray()));

        bool Exists(TopicPartition id) => described[id.Topic] is { IsSuccess: true } topic && id.Partition < topic.Value.Partitions.Length;

        IEnumerable<Row>? OfConsumers(GroupCommits? group) => group?.Partitions(Exists).Select(id =>
        {
            var position = new GroupPosition(logs.GetValueOrDefault(id), group.Committed.TryGetValue(id, out long offset) ? offset : null);
            var owner = group.Owners.FirstOrDefault(member => member.Assignment.Contains(id));
            return new Row(id, position.Committed, position.Log.End, position.Lag, owner, GroupPosition.NamesOf(position.Reasons))
            {
                Place = GroupPlace.Of(group.Name, id, leaders.GetValueOrDefault(id, -1), position, group is { State: GroupState.Empty, HasHadMembers: true }),
            };
        });

        IEnumerable<Row>? OfQueue(string queue, Outcomes<TopicPartition, SharePartitionOffset?>? offsets) => offsets?.Select(pair => pair.Value switch
        {
            { IsSuccess: false } => new Row(pair.Key, null, null, null, null, pair.Value.Error?.Message),
            { Value: var start } => new Row(pair.Key, start?.StartOffset, logs.GetValueOrDefault(pair.Key).End, start is null ? 0 : start.Lag, null, null)
            {
                // A queue goes on past the record at its start offset, so it does not count as stuck.
                Place = start is { Lag: > 0 and long lag } && leaders.TryGetValue(pair.Key, out int leader)
                    ? new GroupPlace(queue, pair.Key, leader, Math.Max(start.StartOffset, logs.GetValueOrDefault(pair.Key).Start ?? 0), lag)
                    : null,
            },
        });
    }

    /// <summary>One partition. Null means unknown or none.</summary>
    internal sealed record Row(TopicPartition Partition, long? Offset, long? End, long? Lag, ConsumerGroupMember? Owner, string? Note)
    {
        public GroupPlace? Place { get; init; }
    }
}
