using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Peers;

/// <summary>
/// Recognizes the responses of a node that was not meant. Controllers, and brokers before Kafka 4.4, cannot be asked who
/// they are. Stateless.
/// </summary>
internal static class Misdirection
{
    /// <summary>Returns null if the response proves nothing. The wrong node refuses all parts, so the first one will do.</summary>
    public static bool? IsShownBy(IResponse response) => response switch
    {
        FetchResponse fetch => OfFetch(fetch),
        OffsetForLeaderEpochResponse { Topics: [{ Partitions: [var p, ..] }, ..] } => Of(p.ErrorCode),
        ProduceResponse { Responses: [{ PartitionResponses: [var p, ..] }, ..] } => Of(p.ErrorCode),
        WriteTxnMarkersResponse { Markers: [{ Topics: [{ Partitions: [var p, ..] }, ..] }, ..] } => Of(p.ErrorCode),
        AddPartitionsToTxnResponse { ResultsByTransaction: [{ TopicResults: [{ ResultsByPartition: [var p, ..] }, ..] }, ..] } =>
            Of(p.PartitionErrorCode),
        InitializeShareGroupStateResponse { Results: [{ Partitions: [var p, ..] }, ..] } => Of(p.ErrorCode),
        ReadShareGroupStateResponse { Results: [{ Partitions: [var p, ..] }, ..] } => Of(p.ErrorCode),
        WriteShareGroupStateResponse { Results: [{ Partitions: [var p, ..] }, ..] } => Of(p.ErrorCode),
        VoteResponse { Topics: [{ Partitions: [var p] }] } => Of(p.ErrorCode),
        VoteResponse vote => Of(vote.ErrorCode),
        BeginQuorumEpochResponse { Topics: [{ Partitions: [var p] }] } => Of(p.ErrorCode),
        BeginQuorumEpochResponse begin => Of(begin.ErrorCode),
        EnvelopeResponse envelope => Of(envelope.ErrorCode),
        BrokerRegistrationResponse registration => Of(registration.ErrorCode),
        ControllerRegistrationResponse registration => Of(registration.ErrorCode),
        BrokerHeartbeatResponse heartbeat => Of(heartbeat.ErrorCode),
        AlterPartitionResponse change => Of(change.ErrorCode),
        AllocateProducerIdsResponse ids => Of(ids.ErrorCode),
        _ => null,
    };

    /// <summary>One partition that the leader cannot serve must not interrupt the others.</summary>
    private static bool? OfFetch(FetchResponse fetch)
    {
        bool? verdict = fetch.ErrorCode == ErrorCode.None ? null : Of(fetch.ErrorCode);
        foreach (var topic in fetch.Responses)
        {
            foreach (var partition in topic.Partitions)
            {
                if (partition.ErrorCode == ErrorCode.None)
                {
                    return false;
                }

                verdict ??= Of(partition.ErrorCode);
            }
        }

        return verdict;
    }

    private static bool? Of(ErrorCode code) => code switch
    {
        ErrorCode.None => false,
        ErrorCode.NotLeaderOrFollower or ErrorCode.NotController or ErrorCode.NotCoordinator => true,
        ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition => true,
        ErrorCode.InvalidVoterKey or ErrorCode.InconsistentClusterId => true,
        _ => null,
    };
}
