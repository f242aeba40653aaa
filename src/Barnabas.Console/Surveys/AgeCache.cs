using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Operations.Lag;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.History;

namespace Barnabas.WebConsole.Surveys;

/// <summary>
/// The age of the lag in lists of groups. It needs records, so it is no part of a <see cref="Survey"/>, and a page does not
/// wait long for it. Shared between a user's tabs. Thread-safe.
/// </summary>
internal sealed class AgeCache(Lazy<AdminClient> admin, TimeProvider time)
{
    /// <summary>Only those with the most lag get an age.</summary>
    private const int MaxGroups = 250;

    /// <summary>The ages are reused for this many times as long as they took, so large clusters are asked less often.</summary>
    private const int ReuseFactor = 30;

    private static readonly TimeSpan MinLife = TimeSpan.FromSeconds(2), MaxLife = TimeSpan.FromSeconds(30), MaxWait = TimeSpan.FromSeconds(0.3);

    private readonly Lock _gate = new();
    private readonly Lazy<LagWatch> _watch = new(() => new LagWatch(admin.Value, time));
    private Task _refresh = Task.CompletedTask;
    private volatile LagAges _latest = new();
    private TimeSpan _expires = TimeSpan.MinValue;

    /// <summary>All pages use this one, so each sees how long an offset has stood.</summary>
    public LagWatch Watch => _watch.Value;

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>Adds the ages to the groups' lags, which are those in one topic if that is named.</summary>
    public async Task<IEnumerable<GroupFacts>> AddToAsync(IEnumerable<GroupFacts> groups, Survey survey, string? topic = null)
    {
        if (!groups.Any(HasAge))
        {
            return groups;
        }

        Task refresh;
        lock (_gate)
        {
            _refresh = _refresh.IsCompleted && Now >= _expires ? Task.Run(() => RefreshAsync(survey)) : _refresh;
            refresh = _refresh;
        }

        if (refresh.IsCompleted || await Task.WhenAny(refresh, Task.Delay(MaxWait, time)) == refresh)
        {
            await refresh;
        }

        LagAges ages = _latest;
        return groups.Select(group => HasAge(group) && ages.OldestOf(group.Name, topic) is { } oldest
            ? group with { AgeMs = oldest.AgeMs, MayBeOlder = oldest.IsLowerBound, IsStuck = oldest.IsStuck, HasSilentMember = oldest.HasSilentMember }
            : group);
    }

    private static bool HasAge(GroupFacts group) => group is { Lag: > 0, IsQueue: false, IsBookmark: false };

    private static IEnumerable<GroupPlace?> PlacesOf(GroupFacts facts, Dictionary<TopicPartition, long?> commits, Survey survey) =>
        from read in facts.Lags ?? []
        from partition in survey.Find(read.Topic)?.Partitions ?? []
        where !facts.IsSimple || commits.ContainsKey(partition.Id)
        let position = new GroupPosition(partition.Log, commits.GetValueOrDefault(partition.Id))
        select GroupPlace.Of(facts.Name, partition.Id, partition.Leader, position, facts is { State: "Empty", IsSimple: false });

    /// <summary>A group that cannot be described stays stuck.</summary>
    private async Task ExcuseSilentMembersAsync(IEnumerable<GroupFacts> stuck, LagAges ages)
    {
        var names = stuck.ToLookup(static group => GroupNames.TypeOf(group.Type) == GroupType.Streams, static group => group.Name);
        if (names.Count == 0)
        {
            return;
        }

        TimeSpan timeout = LogBoundsLookup.ShortTimeout;
        var consumers = await admin.Value.DescribeConsumerGroupsAsync(names[false], new DescribeGroupsOptions { Timeout = timeout });
        var streams = await admin.Value.DescribeStreamsGroupsAsync(names[true], new() { Timeout = timeout });
        ConsumerGroupDescription[] described =
        [
            .. consumers.Values.Where(static group => group.IsSuccess).Select(static group => group.Value),
            .. streams.Values.Where(static group => group.IsSuccess).Select(static group => group.Value.AsConsumers()),
        ];
        Array.ForEach(described, group => ages.Excuse(group.GroupId, new SilentMembers(group.Members)));
    }

    private async Task RefreshAsync(Survey survey)
    {
        TimeSpan began = Now;
        GroupFacts[] groups = [.. survey.Groups.All.Where(HasAge).OrderByDescending(static group => group.Lag).Take(MaxGroups)];
        List<GroupPlace> places = [];

        // The survey already names a coordinator that does not respond, and its groups then have no age.
        string? error = await BrokerCalls.TryAsync(async () =>
        {
            var all = groups.ToDictionary(static group => group.Name, static IReadOnlyCollection<TopicPartition>? (_) => null);
            var listed = await admin.Value.ListConsumerGroupOffsetsAsync(all, new ListGroupOffsetsOptions { Timeout = LogBoundsLookup.ShortTimeout });
            foreach (GroupFacts group in groups.Where(group => listed[group.Name].IsSuccess))
            {
                var commits = listed[group.Name].Value.Where(static commit => commit.Value.IsSuccess)
                    .ToDictionary(static commit => commit.Key, static commit => commit.Value.Value?.Offset);
                places.AddRange(PlacesOf(group, commits, survey).OfType<GroupPlace>());
            }
        });
        LagAges ages = error is null ? await Watch.LookAsync(places, CancellationToken.None) : new LagAges { Gap = error };
        var stuck = groups.Where(group => group.Members > 0 && ages.OldestOf(group.Name) is { IsStuck: true });
        string? undescribed = await BrokerCalls.TryAsync(() => ExcuseSilentMembersAsync(stuck, ages));
        ages.Gap ??= undescribed;
        _latest = ages;
        lock (_gate)
        {
            _expires = Now + TimeSpan.FromTicks(Math.Clamp((Now - began).Ticks * ReuseFactor, MinLife.Ticks, MaxLife.Ticks));
        }
    }
}
