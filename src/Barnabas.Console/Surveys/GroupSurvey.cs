using System.Collections.Concurrent;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Surveys;

/// <summary>The groups of a <see cref="Survey"/>, with their lag. All coordinators may be asked at once.</summary>
internal sealed class GroupSurvey(BrokerCalls calls, Func<string, TopicFacts?> findTopic)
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
            AddOffsets(offsets, assignments.GetValueOrDefault(offsets.GroupId, []));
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
            var kinds = answer.Groups.Select(Claim).OfType<GroupFacts>().GroupBy(static group => group.IsQueue);
            return new(kinds.SelectMany(static groups => groups.Chunk(BrokerCalls.ItemsPerRequest)));
        }
    }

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

    private void AddOffsets(OffsetFetchResponse.OffsetFetchResponseGroup offsets, string[]? assigned)
    {
        AddUncommitted(offsets, assigned ?? []);
        lock (_merging)
        {
            var group = _groups[offsets.GroupId];
            var lags = group.Lags?.Length == offsets.Topics.Count ? group.Lags : new (string Topic, long? Lag, LagReasons Reasons)[offsets.Topics.Count];
            var allReasons = assigned is null ? LagReasons.AssignmentUnknown : LagReasons.None;
            long? total = 0;
            for (int i = 0; i < lags.Length; i++)
            {
                var topic = findTopic(offsets.Topics[i].Name);
                var (lag, reasons) = LagOf(offsets.Topics[i], topic);
                lags[i] = (topic?.Name ?? offsets.Topics[i].Name, lag, reasons);
                allReasons |= reasons;
                topic?.AddGroup(group.IsBookmark ? 0 : lags[i].Lag);
                total += lags[i].Lag;
            }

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

    private static (long? Lag, LagReasons Reasons) LagOf(OffsetFetchResponse.OffsetFetchResponseTopics commits, TopicFacts? topic)
    {
        long? lag = 0;
        var reasons = LagReasons.None;
        foreach (var commit in commits.Partitions)
        {
            var log = topic?.Partitions.ElementAtOrDefault(commit.PartitionIndex)?.Log ?? default;
            var position = new GroupPosition(log, commit.CommittedOffset < 0 ? null : commit.CommittedOffset);
            lag += commit.ErrorCode == ErrorCode.None ? position.Lag : null;
            reasons |= position.Reasons;
        }

        // A survey reads the ends before the commits, so a sound commit may lie beyond them.
        return (lag, reasons & ~LagReasons.BeyondEnd);
    }
}
