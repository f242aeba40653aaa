using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>
/// A member's share sessions with one broker, one after the other. It fetches, settles and renews, and it stalls, closes and drops its connection.
/// </summary>
internal sealed class ShareSession(ShareConsumer member, ShareGroup group, Client client, int node)
{
    public const int OpenEpoch = 0;
    public const int CloseEpoch = -1;

    private const sbyte RecordLimit = 1;

    private readonly HeldRecords _held = new(group, client);

    /// <summary>Version 1 has neither renewals nor <c>record_limit</c>.</summary>
    private readonly short _version = (short)(client.Chance(20) ? 1 : 2);
    private SourcePartition[] _inSession = [];
    private int _epoch = OpenEpoch;

    public async Task RunAsync()
    {
        while (!member.HasVanished && (!member.IsLeaving || _epoch != OpenEpoch))
        {
            await StepAsync(member.AssignedOn(node));
            bool stalls = !_held.IsEmpty && group.Misbehaves(client, 2);
            await client.PauseAsync(TimeSpan.FromMilliseconds(stalls ? 2 * group.Plan.LockMs : _epoch == OpenEpoch ? 400 : group.IsCalm ? 20 : 150));
        }
    }

    private async Task StepAsync(SourcePartition[] assigned)
    {
        bool renews = _version >= 2 && !_held.IsEmpty && group.Misbehaves(client, 20);
        if (_epoch == OpenEpoch)
        {
            await (assigned.Length == 0 ? Task.CompletedTask : FetchAsync(assigned, [], renews: false));
        }
        else if (group.Misbehaves(client, 1))
        {
            Reset(disconnects: client.Chance(70));
        }
        else if (assigned.Length == 0 || group.Misbehaves(client, 1))
        {
            _epoch = CloseEpoch;
            List<Acknowledgement> last = _held.Settle(renews: false);
            await (client.Chance(70) ? AcknowledgeAsync(last, renews: false) : FetchAsync([], last, renews: false));
        }
        else if (!_held.IsEmpty && client.Chance(35))
        {
            await AcknowledgeAsync(_held.Settle(renews), renews);
        }
        else
        {
            await FetchAsync(assigned, _held.Settle(renews), renews);
        }
    }

    private async Task FetchAsync(SourcePartition[] assigned, List<Acknowledgement> ranges, bool renews)
    {
        SourcePartition[] named = [.. assigned.Except(_inSession).Union(ranges.Select(range => group.Find(range.TopicId, range.Partition)))];
        var forgotten = _epoch == CloseEpoch ? [] : _inSession.Union(named).Except(assigned);
        var request = new ShareFetchRequest
        {
            GroupId = group.Plan.Group,
            MemberId = member.Id,
            ShareSessionEpoch = _epoch,
            IsRenewAck = renews,
            MaxWaitMs = renews ? 0 : client.Random.Next(500),
            MinBytes = renews ? 0 : client.MinBytesOf(client.Random),
            MaxBytes = renews ? 0 : client.Chance(20) ? client.Random.Next(1, 2000) : 1 << 20,
            MaxRecords = renews ? 0 : client.Random.Next(1, client.Chance(40) ? 10 : 200),
            BatchSize = renews ? 0 : client.Random.Next(1, 200),
            ShareAcquireMode = _version >= 2 && client.Chance(50) ? RecordLimit : default,
            Topics = [.. named.GroupBy(static partition => partition.TopicId).Select(topic => new ShareFetchRequest.FetchTopic
            {
                TopicId = topic.Key,
                Partitions = [.. topic.Select(partition => new ShareFetchRequest.FetchPartition
                {
                    PartitionIndex = partition.Index,
                    AcknowledgementBatches = [.. ranges.Where(range => (range.TopicId, range.Partition) == (topic.Key, partition.Index))
                        .Select(static range => range.ForFetch())],
                })],
            })],
            ForgottenTopicsData = [.. forgotten.GroupBy(static partition => partition.TopicId, static partition => partition.Index)
                .Select(static topic => new ShareFetchRequest.ForgottenTopic { TopicId = topic.Key, Partitions = [.. topic] })],
        };
        _inSession = assigned;
        var response = await client.AskAsync(node, ApiKey.ShareFetch, request, _version);
        if (!Continues(ApiKey.ShareFetch, response?.ErrorCode, response?.ErrorMessage))
        {
            return;
        }

        int acquired = 0;
        foreach (var (topicId, fetched) in response!.Responses.SelectMany(static topic => topic.Partitions.Select(partition => (topic.TopicId, partition))))
        {
            OnPartitionResult(ApiKey.ShareFetch, fetched.ErrorCode, fetched.ErrorMessage);
            OnPartitionResult(ApiKey.ShareFetch, fetched.AcknowledgeErrorCode, fetched.AcknowledgeErrorMessage);
            List<int> values = _held.Add(topicId, fetched);
            group.OnReceived(group.Find(topicId, fetched.PartitionIndex), values);
            acquired += values.Count;
        }

        if (request.ShareAcquireMode == RecordLimit && acquired > request.MaxRecords)
        {
            group.Ledger.Report(QueueAnomaly.TooManyRecords, $"{member.Id} asked for {request.MaxRecords} records and got {acquired}");
        }
    }

    private async Task AcknowledgeAsync(List<Acknowledgement> ranges, bool renews)
    {
        var request = new ShareAcknowledgeRequest
        {
            GroupId = group.Plan.Group,
            MemberId = member.Id,
            ShareSessionEpoch = _epoch,
            IsRenewAck = renews,
            Topics = [.. ranges.GroupBy(static range => range.TopicId).Select(static topic => new ShareAcknowledgeRequest.AcknowledgeTopic
            {
                TopicId = topic.Key,
                Partitions = [.. topic.GroupBy(static range => range.Partition).Select(static partition => new ShareAcknowledgeRequest.AcknowledgePartition
                {
                    PartitionIndex = partition.Key,
                    AcknowledgementBatches = [.. partition.Select(static range => range.ForAcknowledge())],
                })],
            })],
        };
        var response = await client.AskAsync(node, ApiKey.ShareAcknowledge, request, _version);
        if (Continues(ApiKey.ShareAcknowledge, response?.ErrorCode, response?.ErrorMessage))
        {
            response!.Responses.ForEach(topic =>
                topic.Partitions.ForEach(result => OnPartitionResult(ApiKey.ShareAcknowledge, result.ErrorCode, result.ErrorMessage)));
        }
    }

    /// <summary>Moves to the next epoch, or returns false if the session is over.</summary>
    private bool Continues(ApiKey key, ErrorCode? error, string? message)
    {
        group.CheckError(key, error, message);
        if (error == ErrorCode.None && _epoch != CloseEpoch)
        {
            _epoch++;
            return true;
        }

        member.NeedsMetadata |= error is null;
        Reset(disconnects: error is null || client.Chance(50));
        return false;
    }

    private void OnPartitionResult(ApiKey key, ErrorCode error, string? message)
    {
        group.CheckError(key, error, message);
        member.NeedsMetadata |= error is not (ErrorCode.None or ErrorCode.InvalidRecordState);
    }

    private void Reset(bool disconnects)
    {
        (_epoch, _inSession) = (OpenEpoch, []);
        _held.Clear();
        if (disconnects)
        {
            client.Log($"{member.Id} disconnects from {Node.NameOf(node + 1)}");
            client.Disconnect(node);
        }
    }
}
