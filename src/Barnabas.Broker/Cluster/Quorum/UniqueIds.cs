using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Broker.Quorum;

/// <summary>The random ids in metadata records, which a cluster that was founded again does not repeat. Pure.</summary>
internal static class UniqueIds
{
    public static string? Of(ReadOnlyMemory<byte> record) => MetadataRecordCodec.Decode(record).Message switch
    {
        TopicRecord topic => $"{topic.TopicId}",
        AccessControlEntryRecord acl => $"{acl.Id}",
        RegisterControllerRecord controller => $"{controller.IncarnationId}",

        // A running broker may register with both clusters.
        RegisterBrokerRecord broker => $"{broker.IncarnationId} {broker.BrokerEpoch}",
        _ => null,
    };
}
