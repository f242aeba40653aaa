using Barnabas.Broker.Requests;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Groups;

/// <summary>
/// Recognizes resets for the log of changes. The protocol does not mark them: a consumer that assigns its partitions itself
/// sends the same request. Stateless.
/// </summary>
internal static class OffsetResets
{
    public static bool IsReset(RequestContext context, OffsetCommitRequest request, GroupShard shard, ITopicCatalog topics) =>
        request is { GenerationIdOrMemberEpoch: < 0, MemberId: "" } && (IsAdministrator(context) || Rewinds(request, shard, topics));

    /// <summary>The committed offsets, which an undo needs.</summary>
    public static Dictionary<(string Topic, int Partition), long?> OffsetsOf(
        GroupShard shard, ITopicCatalog topics, string group, IEnumerable<(string Topic, int Partition)> partitions) => partitions.Distinct().ToDictionary(
        static id => id,
        id => shard.Offsets.OffsetOf(new OffsetKey(group, id.Topic, id.Partition), topics.Find(id.Topic)?.Id ?? Guid.Empty));

    /// <summary>Tools first check that the group is empty. Java's admin client and the console also have telling ids.</summary>
    private static bool IsAdministrator(RequestContext context) => context.Connection.HasDescribedGroups
        || context.ClientId == "barnabas-console"
        || context.ClientId?.StartsWith("adminclient-", StringComparison.Ordinal) == true;

    private static bool Rewinds(OffsetCommitRequest request, GroupShard shard, ITopicCatalog topics)
    {
        foreach (var topic in request.Topics)
        {
            Guid topicId = topics.Find(topic.Name)?.Id ?? Guid.Empty;
            foreach (var partition in topic.Partitions)
            {
                var key = new OffsetKey(request.GroupId, topic.Name, partition.PartitionIndex);
                if (partition.CommittedOffset < shard.Offsets.OffsetOf(key, topicId))
                {
                    return true;
                }
            }
        }

        return false;
    }
}
