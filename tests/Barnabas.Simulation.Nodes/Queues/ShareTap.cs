using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>
/// Passes a broker's ShareFetch and ShareAcknowledge requests and responses to the ledgers. It sits at the broker because a delivery counts even if its
/// response is lost, and because only there is the leader epoch of a response known.
/// </summary>
internal sealed class ShareTap(IApiHandler real, Process process, IReadOnlyList<QueueLedger> ledgers, IReadOnlyList<SourcePartition> partitions) : IApiHandler
{
    public ApiKey Key => real.Key;

    public short LowestVersion => real.LowestVersion;

    public short HighestVersion => real.HighestVersion;

    public async ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        var (group, member, epoch, acknowledgements) = Decode(context, body);
        QueueLedger ledger = ledgers.First(ledger => ledger.Plan.Group == group);
        var epochs = partitions.ToDictionary(static partition => partition, partition => ShareCall.EpochOf(process, partition));
        var call = new ShareCall(process, member!, process.World.Now, epochs);
        SessionHistory session = ledger.SessionOf(call, isNew: epoch == ShareSession.OpenEpoch);
        string? brokenLock = session.BrokenLock;
        var sent = (
            from range in acknowledgements
            let partition = Find(range.TopicId, range.Partition)
            from one in range.Offsets
            select (Partition: partition, one.Offset, one.Type, Held: ledger.OnAcknowledging(session, partition, one.Offset, one.Type))).ToArray();
        if (epoch == ShareSession.CloseEpoch)
        {
            ledger.EndSession(call);
        }

        string acknowledged = string.Join(' ', acknowledgements.Select(range => $"{Find(range.TopicId, range.Partition)}@{range}"));
        Log($"{Key} {epoch} of {member} arrives {acknowledged}");
        IResponse? response = await real.HandleAsync(context, body);
        var (error, results) = ResultsOf(response);
        Log($"{Key} {epoch} of {member}: {error} {string.Join(' ', results.Where(static result => result.Value != ErrorCode.None))}");
        if (error == ErrorCode.None && brokenLock is not null)
        {
            ledger.Report(QueueAnomaly.TwoHolders, brokenLock);
        }

        foreach (var (partition, offset, type, held) in sent)
        {
            ErrorCode result = error != ErrorCode.None ? error : results.GetValueOrDefault(partition, ErrorCode.NetworkException);
            if (result == ErrorCode.None)
            {
                ledger.OnConfirmed(call, partition, offset, type, held);
            }
            else if (result is ErrorCode.InvalidRecordState or ErrorCode.ShareSessionNotFound or ErrorCode.InvalidShareSessionEpoch)
            {
                ledger.OnRefused(partition, offset, type);
            }
        }

        if (response is ShareFetchResponse fetched)
        {
            NoteDeliveries(fetched, ledger, call, session);
        }

        return response;
    }

    private (string? Group, string? Member, int Epoch, Acknowledgement[] Acknowledgements) Decode(RequestContext context, ReadOnlyMemory<byte> body)
    {
        if (Key == ApiKey.ShareFetch)
        {
            var fetch = ShareFetchRequest.Decode(body, context.ApiVersion);
            return (fetch.GroupId, fetch.MemberId, fetch.ShareSessionEpoch, [.. Acknowledgement.In(fetch)]);
        }

        var request = ShareAcknowledgeRequest.Decode(body, context.ApiVersion);
        return (request.GroupId, request.MemberId, request.ShareSessionEpoch, [.. Acknowledgement.In(request)]);
    }

    /// <summary>Returns the error of the whole response, and that of each partition's acknowledgements.</summary>
    private (ErrorCode Error, Dictionary<SourcePartition, ErrorCode> Results) ResultsOf(IResponse? response) => response switch
    {
        ShareFetchResponse fetched => (fetched.ErrorCode, fetched.Responses
            .SelectMany(topic => topic.Partitions.Select(result => (Find(topic.TopicId, result.PartitionIndex), result.AcknowledgeErrorCode))).ToDictionary()),
        ShareAcknowledgeResponse acknowledged => (acknowledged.ErrorCode, acknowledged.Responses
            .SelectMany(topic => topic.Partitions.Select(result => (Find(topic.TopicId, result.PartitionIndex), result.ErrorCode))).ToDictionary()),
        _ => (ErrorCode.NetworkException, []),
    };

    private void NoteDeliveries(ShareFetchResponse response, QueueLedger ledger, ShareCall call, SessionHistory session)
    {
        var deliveries = from topic in response.Responses
                         from result in topic.Partitions
                         from range in result.AcquiredRecords
                         select (Find(topic.TopicId, result.PartitionIndex), range);
        foreach (var (partition, range) in deliveries)
        {
            Log($"delivers {partition}@{range.FirstOffset}-{range.LastOffset} to {call.Member}, count {range.DeliveryCount}, epoch {call.Epochs[partition]}");
            for (long offset = range.FirstOffset; offset <= range.LastOffset; offset++)
            {
                ledger.OnDelivered(call, session, partition, offset, range.DeliveryCount);
            }
        }
    }

    private SourcePartition Find(Guid topicId, int index) => partitions.First(partition => partition.TopicId == topicId && partition.Index == index);

    private void Log(string what) => process.World.Trace.Line(process.World.Now, process.Name, what);
}
