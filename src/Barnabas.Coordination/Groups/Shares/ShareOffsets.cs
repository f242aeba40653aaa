using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using AlteredPartition = Barnabas.Protocol.Messages.AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponsePartition;
using AlteredTopic = Barnabas.Protocol.Messages.AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponseTopic;
using DeletedTopic = Barnabas.Protocol.Messages.DeleteShareGroupOffsetsResponse.DeleteShareGroupOffsetsResponseTopic;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>The requests of operators that change how far a share group has read. They need a group without members. Owned by the shard's loop.</summary>
internal sealed class ShareOffsets(GroupTable groups, ShareStateChanges state)
{
    private static readonly ShareStateResult Unknown = new(ErrorCode.UnknownTopicOrPartition, "There is no such topic or partition.");

    /// <summary>The partitions that a group has state for.</summary>
    public Assignment InitializedOf(string groupId) => (groups.Find(groupId) as ShareGroup)?.State.Initialized ?? Assignment.Empty;

    /// <summary><c>AlterShareGroupOffsets</c>: discards the state of partitions and sets their start offsets. Creates the group if needed.</summary>
    public void Alter(Decision decision, AlterShareGroupOffsetsRequest request, PendingReply<AlterShareGroupOffsetsResponse> reply)
    {
        if (FindIdle(request.GroupId, creates: true, out ShareGroup? group) is { } refusal)
        {
            decision.Reply(reply, new() { ErrorCode = refusal.Error, ErrorMessage = refusal.Message });
            return;
        }

        ITopicCatalog catalog = decision.Topics;
        Dictionary<SharePartitionKey, long> starts = [];
        foreach (var topic in request.Topics)
        {
            CatalogTopic? known = catalog.Find(topic.TopicName);
            foreach (var partition in topic.Partitions.Where(partition => partition.PartitionIndex >= 0 && partition.PartitionIndex < known?.PartitionCount))
            {
                starts[new(request.GroupId, known!.Id, partition.PartitionIndex)] = partition.StartOffset;
            }
        }

        state.Alter(decision, group!, starts, Respond, (next, error) => next.Reply(reply, new() { ErrorCode = error }));

        void Respond(Decision next, IReadOnlyDictionary<SharePartitionKey, ShareStateResult> failures) => next.Reply(reply, new()
        {
            Responses =
            [
                .. from topic in request.Topics
                   let id = catalog.Find(topic.TopicName)?.Id ?? Guid.Empty
                   select new AlteredTopic
                   {
                       TopicName = topic.TopicName,
                       TopicId = id,
                       Partitions =
                       [
                           .. from partition in topic.Partitions
                              let key = new SharePartitionKey(request.GroupId, id, partition.PartitionIndex)
                              let result = starts.ContainsKey(key) ? failures.GetValueOrDefault(key, ShareStateResult.Success) : Unknown
                              select new AlteredPartition { PartitionIndex = key.Partition, ErrorCode = result.Error, ErrorMessage = result.Message },
                       ],
                   },
            ],
        });
    }

    /// <summary><c>DeleteShareGroupOffsets</c>: deletes the state of whole topics.</summary>
    public void Delete(Decision decision, DeleteShareGroupOffsetsRequest request, PendingReply<DeleteShareGroupOffsetsResponse> reply)
    {
        if (FindIdle(request.GroupId, creates: false, out ShareGroup? group) is { } refusal)
        {
            decision.Reply(reply, new() { ErrorCode = refusal.Error, ErrorMessage = refusal.Message });
            return;
        }

        List<DeletedTopic> topics = [];
        foreach (string name in request.Topics.Select(static topic => topic.TopicName).Distinct(StringComparer.Ordinal))
        {
            topics.Add(decision.Topics.Find(name) switch
            {
                null => new() { TopicName = name, ErrorCode = Unknown.Error, ErrorMessage = Unknown.Message },
                var topic when group!.State.Has(topic.Id) => new() { TopicName = name, TopicId = topic.Id },
                _ => new() { TopicName = name, ErrorCode = Unknown.Error, ErrorMessage = "The group has no offsets for this topic." },
            });
        }

        HashSet<Guid> ids = [.. topics.Where(static topic => topic.ErrorCode == ErrorCode.None).Select(static topic => topic.TopicId)];
        if (ids.Count == 0)
        {
            decision.Reply(reply, new() { Responses = topics });
            return;
        }

        state.Delete(decision, group!, ids, Respond, (next, error) => next.Reply(reply, new() { ErrorCode = error }));

        void Respond(Decision next, IReadOnlyDictionary<SharePartitionKey, ShareStateResult> failures)
        {
            var byTopic = failures.ToLookup(static failure => failure.Key.TopicId, static failure => failure.Value);
            foreach (DeletedTopic topic in topics)
            {
                if (byTopic[topic.TopicId].FirstOrDefault() is { } failure)
                {
                    (topic.ErrorCode, topic.ErrorMessage) = (failure.Error, failure.Message);
                }
            }

            next.Reply(reply, new() { Responses = topics });
        }
    }

    /// <summary>Whether this is an empty share group whose state must be deleted before its records.</summary>
    public bool HoldsState(string groupId) => groups.Find(groupId) is ShareGroup { IsEmpty: true } group && (!group.State.IsEmpty || state.IsBusy(groupId));

    /// <summary>Deletes all state of a group that <see cref="HoldsState"/>, and continues with the outcome.</summary>
    public void DeleteAll(Decision decision, string groupId, Action<Decision, ErrorCode> then)
    {
        if (FindIdle(groupId, creates: false, out ShareGroup? group) is { } refusal)
        {
            decision.OnCommitted(next => then(next, refusal.Error));
            decision.OnFailed(then);
            return;
        }

        state.Delete(
            decision, group!, [.. group!.State.Topics], (next, failures) => then(next, failures.Values.FirstOrDefault()?.Error ?? ErrorCode.None), then);
    }

    private Refusal? FindIdle(string groupId, bool creates, out ShareGroup? group) =>
        ShareGroupLookup.Find(groups, groupId, creates, out group)
        ?? (!group!.IsEmpty ? new Refusal(ErrorCode.NonEmptyGroup, "The share group is not empty. Stop its consumers first.")
            : state.IsBusy(groupId) ? new Refusal(ErrorCode.CoordinatorLoadInProgress, "Another change of the group's share state is in progress. Try again.")
            : null);
}
