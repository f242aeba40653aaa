using Barnabas.Broker.Groups;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// Notices whether Confluent's registry or Karapace runs on this cluster. They elect their writer through a group, and two writers would give out the same ids.
/// Thread-safe.
/// </summary>
internal sealed class OtherRegistries(string group, GroupCoordinator groups, Func<MetadataImage> image, RegistryPeers peers, ApacheBrokers apache)
{
    public string Group => group;

    public static RegistryReply MembersOf(DescribeGroupsResponse.DescribedGroup described) => described.ErrorCode is ErrorCode.None or ErrorCode.GroupIdNotFound
        ? new() { Number = described.Members.Count }
        : new(described.ErrorCode, $"its coordinator responds with {described.ErrorCode}");

    /// <summary>Asks the group's coordinator for the number of members.</summary>
    public async Task<RegistryReply> CountAsync()
    {
        if (image().Topics.Find(TopicName.ConsumerOffsets) is not { } offsets)
        {
            return new();
        }

        if (offsets.Partition(groups.PartitionOf(group)) is not { Leader: >= 0 and int coordinator })
        {
            return new(ErrorCode.CoordinatorNotAvailable, "it has no coordinator");
        }

        var reply = await peers.AskAsync(coordinator, new(RegistryQueryKind.Members)).ConfigureAwait(false);
        return reply.IsIgnored ? await apache.CountMembersAsync(coordinator, group).ConfigureAwait(false) : reply;
    }

    /// <summary>Answers <see cref="RegistryQueryKind.Members"/>.</summary>
    public async Task<RegistryReply> CountHereAsync()
    {
        var answer = await groups.AskAsync<DescribeGroupsResponse>(
            group,
            (shard, decision, reply) => shard.Administration.Describe(decision, new(DescribeGroupsRequest.HighestVersion, "", ""), [group], reply)).ConfigureAwait(false);
        return MembersOf(answer.Response?.Groups[0] ?? new() { ErrorCode = answer.Error });
    }
}
