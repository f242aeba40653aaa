using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;

namespace Barnabas.Tools.Mirroring.Clusters;

/// <summary>Reads the groups of all types with their positions. Immutable.</summary>
internal sealed class GroupReader(IMirrorSource cluster, AdminClient admin, TimeSpan timeout, CancellationToken stop)
{
    public async Task<IReadOnlyList<GroupFacts>> ReadAsync(Predicate<string> isWanted)
    {
        var listed = await admin.ListGroupsAsync(new ListGroupsOptions { Timeout = timeout }, stop).ConfigureAwait(false);
        GroupListing[] groups = [.. listed.Where(group => isWanted(group.GroupId))];
        string[] shares = [.. groups.Where(static group => group.Type == GroupType.Share).Select(static group => group.GroupId)];
        var committed = await admin.ListConsumerGroupOffsetsAsync(
            AllPartitions(groups.Select(static group => group.GroupId).Except(shares)),
            new ListGroupOffsetsOptions { Timeout = timeout },
            stop).ConfigureAwait(false);
        var starts = await admin.ListShareGroupOffsetsAsync(AllPartitions(shares), new CallOptions { Timeout = timeout }, stop).ConfigureAwait(false);
        var settings = await admin.DescribeConfigsAsync(
            groups.Where(static group => group.Type is GroupType.Share or GroupType.Consumer or GroupType.Streams)
                .Select(static group => ConfigResource.Group(group.GroupId)),
            new DescribeConfigsOptions { Timeout = timeout },
            stop).ConfigureAwait(false);

        // Before Kafka 2.6, the list has no states.
        var described = await admin.DescribeClassicGroupsAsync(
            groups.Where(static group => group.State is null).Select(static group => group.GroupId),
            new DescribeGroupsOptions { Timeout = timeout },
            stop).ConfigureAwait(false);

        List<GroupFacts> facts = [];
        foreach (var (id, _, type, listedState) in groups)
        {
            GroupFacts group = type == GroupType.Share
                ? Of(id, starts[id], static start => new GroupOffset(start.StartOffset) { Lag = start.Lag }) with { IsShare = true }
                : Of(id, committed[id], static offset => new GroupOffset(offset.Offset, offset.Metadata));
            group = settings.GetValueOrDefault(ConfigResource.Group(id)) is { } own ? WithSettings(group, own) : group;
            GroupState state = listedState ?? (described[id].IsSuccess ? described[id].Value.State : GroupState.Unknown);
            facts.Add(group with { HasMembers = state is not (GroupState.Empty or GroupState.Dead) });
        }

        return facts;
    }

    private static Dictionary<string, IReadOnlyCollection<TopicPartition>?> AllPartitions(IEnumerable<string> groups) =>
        groups.ToDictionary(static group => group, static _ => (IReadOnlyCollection<TopicPartition>?)null);

    private GroupFacts WithSettings(GroupFacts group, Outcome<ConfigDescription> settings)
    {
        if (!settings.IsSuccess)
        {
            // Only a share group's settings decide which records it gets.
            string error = cluster.Error($"read the settings of the group {group.Id}", "DESCRIBE_CONFIGS on it", settings.Error).Message;
            return group.IsShare ? group with { Error = error } : group with { Warning = error };
        }

        var own = settings.Value.Entries.Values.Where(static entry => entry is { Source: ConfigSource.DynamicGroup, Value: not null });
        return group with { Settings = own.ToDictionary(static entry => entry.Name, static entry => entry.Value!) };
    }

    private GroupFacts Of<T>(string id, Outcome<Outcomes<TopicPartition, T?>> outcome, Func<T, GroupOffset> offsetOf)
        where T : class
    {
        Dictionary<TopicPartition, GroupOffset> offsets = [];
        var error = outcome.Error;
        foreach (var (partition, found) in outcome.IsSuccess ? outcome.Value : new Outcomes<TopicPartition, T?>([]))
        {
            error ??= found.Error;
            if (found is { IsSuccess: true, Value: { } offset })
            {
                offsets[partition] = offsetOf(offset);
            }
        }

        return new GroupFacts(id, IsShare: false, offsets)
        {
            Error = error is null ? null : cluster.Error($"read the offsets of the group {id}", "DESCRIBE on it", error).Message,
        };
    }
}
