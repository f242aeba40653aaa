using System.Collections.Concurrent;
using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Surveys;

/// <summary>The groups of a <see cref="Survey"/>, with their lag. All coordinators may be asked at once.</summary>
internal sealed class GroupSurvey(BrokerCalls calls, SurveyParts parts, Func<string, TopicFacts?> findTopic, Func<PartitionFacts, LogBounds> logOf)
{
    /// <summary>The last version of OffsetFetch that calls topics by name.</summary>
    private const short OffsetFetchVersion = 9;

    private readonly ConcurrentDictionary<string, GroupFacts> _groups = new();
    private readonly Lock _merging = new();
    private int _round = 1;
    private bool _wasRefused;

    public IEnumerable<GroupFacts> All => _groups.Select(static pair => pair.Value);

    /// <summary>Whether a coordinator is down or loading, so that there may be more groups and more lag.</summary>
    public bool IsIncomplete { get; private set; }

    public async Task AskAsync(int coordinator)
    {
        var unanswered = Claim(await calls.SendAsync(coordinator, new ListGroupsRequest()));
        try
        {
            while (unanswered.TryPeek(out var chunk))
            {
                await (chunk[0].IsQueue ? AskQueuesAsync(coordinator, chunk) : AskCommitsAsync(coordinator, chunk));
                unanswered.Dequeue();
            }
        }
        finally
        {
            foreach (var group in unanswered.SelectMany(static chunk => chunk))
            {
                (group.Lags, group.Lag) = (null, null);
            }
        }
    }

    /// <summary>Drops the groups that no coordinator has listed. While a coordinator is missing they may still exist, so they stay as unknown.</summary>
    public void EndRound(bool lacksCoordinator)
    {
        IsIncomplete = lacksCoordinator || _wasRefused;
        foreach (var group in All.Where(group => group.Round != _round))
        {
            (group.State, group.Lags, group.Lag) = (GroupFacts.UnknownState, null, null);
            if (!IsIncomplete)
            {
                _groups.TryRemove(group.Name, out _);
            }
        }

        (_round, _wasRefused) = (_round + 1, false);
    }

    private async Task AskCommitsAsync(int coordinator, GroupFacts[] groups)
    {
        OffsetFetchRequest request = new();
        Array.ForEach(groups, group => request.Groups.Add(new() { GroupId = group.Name, Topics = null }));
        var assignments = await AssignmentSurvey.AskAsync(calls, coordinator, groups);
        foreach (var offsets in (await calls.SendAsync(coordinator, request, OffsetFetchVersion)).Groups)
        {
            AddOffsets(offsets, assignments.GetValueOrDefault(offsets.GroupId));
        }
    }

    private async Task AskQueuesAsync(int coordinator, GroupFacts[] groups)
    {
        DescribeShareGroupOffsetsRequest request = new();
        Array.ForEach(groups, group => request.Groups.Add(new() { GroupId = group.Name, Topics = null }));
        try
        {
            (await calls.SendAsync(coordinator, request)).Groups.ForEach(AddOffsets);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            // Kafka 4.0 lists share groups, but cannot describe their offsets. The broker is not at fault.
            Array.ForEach(groups, static group => (group.Lags, group.Lag) = (null, null));
        }
    }

    /// <summary>Returns the groups that are new to this round, in batches of one kind. While a group moves, two coordinators may list it.</summary>
    private Queue<GroupFacts[]> Claim(ListGroupsResponse answer)
    {
        lock (_merging)
        {
            _wasRefused |= answer.ErrorCode != ErrorCode.None;
            var kinds = answer.Groups.Where(IsWanted).Select(Claim).OfType<GroupFacts>().GroupBy(static group => group.IsQueue);
            return new(kinds.SelectMany(groups => groups.Chunk(calls.BatchSize)));
        }
    }

    private bool IsWanted(ListGroupsResponse.ListedGroup listed) =>
        parts.HasFlag(SurveyParts.OtherGroups) || listed.ProtocolType is "" or "consumer" or "streams";

    private GroupFacts? Claim(ListGroupsResponse.ListedGroup listed)
    {
        var group = _groups.GetOrAdd(listed.GroupId, static name => new(name));
        if (group.State != listed.GroupState || group.Type != listed.GroupType)
        {
            (group.State, group.Type) = (string.Intern(listed.GroupState), string.Intern(listed.GroupType));
        }

        group.IsSimple = listed.ProtocolType.Length == 0;
        bool isFirst = group.Round != _round;
        group.Round = _round;
        return isFirst ? group : null;
    }

    private void AddOffsets(OffsetFetchResponse.OffsetFetchResponseGroup offsets, Membership? members)
    {
        string[]? assigned = members is null ? [] : members.Topics;
        AddUncommitted(offsets, assigned ?? []);
        lock (_merging)
        {
            var group = _groups[offsets.GroupId];
            var lags = group.Lags?.Length == offsets.Topics.Count ? group.Lags : new (string Topic, long? Lag, LagReasons Reasons)[offsets.Topics.Count];
            var allReasons = assigned is null ? LagReasons.AssignmentUnknown : LagReasons.None;
            long? total = 0;
            long knownTotal = 0;
            for (int i = 0; i < lags.Length; i++)
            {
                var topic = findTopic(offsets.Topics[i].Name);
                var (lag, known, reasons) = LagOf(offsets.Topics[i], topic, group.Commits);
                lags[i] = (topic?.Name ?? offsets.Topics[i].Name, lag, reasons);
                allReasons |= reasons;
                topic?.AddGroup(group.IsBookmark ? 0 : lags[i].Lag);
                total += lags[i].Lag;
                knownTotal += known;
            }

            if (group.State == "" && members is not null)
            {
                group.State = members.State;
            }

            group.Members = members?.Count ?? 0;
            group.Commits = parts.HasFlag(SurveyParts.Commits) ? CommitsIn(offsets) : null;
            group.KnownLag = knownTotal;
            group.Reasons = allReasons;
            (group.Lags, group.Lag) = offsets.ErrorCode == ErrorCode.None ? (lags, total) : (null, null);
            _wasRefused |= ErrorTable.Get(offsets.ErrorCode).IsRetriable;
        }
    }

    private void AddOffsets(DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup offsets)
    {
        lock (_merging)
        {
            List<(string Topic, long? Lag, LagReasons Reasons)> lags = [];
            long? total = 0;
            var allReasons = LagReasons.None;
            foreach (var topic in offsets.Topics)
            {
                // A partition without a start offset has no lag yet.
                var started = topic.Partitions.FindAll(static partition => partition.StartOffset >= 0 || partition.ErrorCode != ErrorCode.None);
                if (started.Count > 0)
                {
                    long? lag = started.TrueForAll(static one => one is { ErrorCode: ErrorCode.None, Lag: >= 0 }) ? started.Sum(static one => one.Lag) : null;
                    TopicFacts? facts = findTopic(topic.TopicName);
                    bool hasLost = started.Exists(one =>
                        one.StartOffset >= 0 && one.StartOffset < facts?.Partitions.ElementAtOrDefault(one.PartitionIndex)?.Start);
                    LagReasons reasons = hasLost ? LagReasons.DeletedUnread : LagReasons.None;
                    lags.Add((topic.TopicName, lag, reasons));
                    facts?.AddGroup(lag);
                    allReasons |= reasons;
                    total += lag;
                }
            }

            var group = _groups[offsets.GroupId];
            group.Reasons = allReasons;
            (group.Lags, group.Lag) = offsets.ErrorCode == ErrorCode.None ? (lags.ToArray(), total) : (null, null);
            _wasRefused |= ErrorTable.Get(offsets.ErrorCode).IsRetriable;
        }
    }

    /// <summary>Lists the partitions without a commit in the group's topics, as far as the user may see those.</summary>
    private void AddUncommitted(OffsetFetchResponse.OffsetFetchResponseGroup offsets, string[] assigned)
    {
        if (_groups[offsets.GroupId].IsSimple)
        {
            return;
        }

        string[] others = [.. assigned.Except(offsets.Topics.Select(static topic => topic.Name))];
        foreach (string name in others.Where(name => GroupPosition.ExpectsCommits(name) && findTopic(name) is not null))
        {
            offsets.Topics.Add(new() { Name = name });
        }

        foreach (var topic in offsets.Topics)
        {
            int count = findTopic(topic.Name)?.Partitions.Length ?? 0;
            if (topic.Partitions.Count < count)
            {
                int[] missing = [.. Enumerable.Range(0, count).Except(topic.Partitions.Select(static one => one.PartitionIndex))];
                Array.ForEach(missing, index => topic.Partitions.Add(new() { PartitionIndex = index, CommittedOffset = -1 }));
            }
        }
    }

    private static ImmutableDictionary<TopicPartition, long> CommitsIn(OffsetFetchResponse.OffsetFetchResponseGroup offsets)
    {
        var commits = ImmutableDictionary.CreateBuilder<TopicPartition, long>();
        foreach (var topic in offsets.Topics)
        {
            foreach (var commit in topic.Partitions.Where(static one => one is { ErrorCode: ErrorCode.None, CommittedOffset: >= 0 }))
            {
                commits[new TopicPartition(topic.Name, commit.PartitionIndex)] = commit.CommittedOffset;
            }
        }

        return commits.ToImmutable();
    }

    /// <summary>The lag in one topic, and its sum over the partitions in which it is known. The earlier commits are the last round's.</summary>
    private (long? Lag, long Known, LagReasons Reasons) LagOf(
        OffsetFetchResponse.OffsetFetchResponseTopics commits, TopicFacts? topic, ImmutableDictionary<TopicPartition, long>? earlier)
    {
        bool isComplete = true;
        long known = 0;
        var reasons = LagReasons.None;
        foreach (var commit in commits.Partitions)
        {
            LogBounds log = topic?.Partitions.ElementAtOrDefault(commit.PartitionIndex) is { } partition ? logOf(partition) : default;
            var position = new GroupPosition(log, commit.CommittedOffset < 0 ? null : commit.CommittedOffset);
            long? lag = commit.ErrorCode == ErrorCode.None ? position.Lag : null;
            isComplete &= lag is not null;
            known += lag ?? 0;

            // A round reads the ends before the commits, so a sound commit may lie beyond them. One of the last round may not.
            bool wasBeyondEnd = earlier?.GetValueOrDefault(new TopicPartition(commits.Name, commit.PartitionIndex)) > log.End;
            reasons |= wasBeyondEnd ? position.Reasons : position.Reasons & ~LagReasons.BeyondEnd;
        }

        return (isComplete ? known : null, known, reasons);
    }
}
