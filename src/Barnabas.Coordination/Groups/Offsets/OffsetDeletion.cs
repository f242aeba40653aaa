using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// One <c>OffsetDelete</c> request in a shard. If its tombstones do not fit in one batch, the next follows once that is committed. Lives from the request
/// to its reply; owned by the shard's loop.
/// </summary>
internal sealed class OffsetDeletion
{
    private readonly GroupTable _groups;
    private readonly Func<OffsetKey, bool> _exists;
    private readonly string _groupId;
    private readonly PendingReply<OffsetDeleteResponse> _reply;
    private readonly OffsetDeleteResponse _response = new();
    private readonly Queue<(string Topic, OffsetDeleteResponse.OffsetDeleteResponsePartition Result)> _left = new();

    public OffsetDeletion(GroupTable groups, Func<OffsetKey, bool> exists, OffsetDeleteRequest request, PendingReply<OffsetDeleteResponse> reply)
    {
        _groups = groups;
        _exists = exists;
        _groupId = request.GroupId;
        _reply = reply;
        foreach (var topic in request.Topics)
        {
            var results = topic.Partitions.ConvertAll(static partition => new OffsetDeleteResponse.OffsetDeleteResponsePartition { PartitionIndex = partition.PartitionIndex });
            _response.Topics.Add(new() { Name = topic.Name, Partitions = results });
            results.ForEach(result => _left.Enqueue((topic.Name, result)));
        }
    }

    public void Continue(Decision decision)
    {
        // Members may have joined since the last batch.
        var group = _groups.Find(_groupId);
        var error = group?.CheckOffsetDelete() ?? ErrorCode.GroupIdNotFound;
        if (error != ErrorCode.None)
        {
            decision.Reply(_reply, new() { ErrorCode = error });
            return;
        }

        TombstoneBatch batch = new(decision);
        while (_left.TryPeek(out var next))
        {
            OffsetKey key = new(_groupId, next.Topic, next.Result.PartitionIndex);
            if (group!.IsSubscribedTo(key.Topic))
            {
                next.Result.ErrorCode = ErrorCode.GroupSubscribedToTopic;
            }
            else if (_exists(key) && !batch.TryAppend(key))
            {
                decision.OnCommitted(Continue);
                decision.OnFailed((then, failure) => then.Reply(_reply, new() { ErrorCode = failure }));
                return;
            }

            _left.Dequeue();
        }

        decision.Reply(_reply, _response);
    }
}
