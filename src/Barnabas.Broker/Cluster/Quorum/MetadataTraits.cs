using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.Quorum;

/// <summary>The <see cref="RecordTraits"/> of metadata records. Pure.</summary>
internal static class MetadataTraits
{
    public static RecordTraits? Of(ReadOnlyMemory<byte> record) => MetadataRecordCodec.Decode(record).Message switch
    {
        TopicRecord topic => new($"{topic.TopicId}", IsIrreplaceable: true),
        RemoveTopicRecord removal => new($"{removal.TopicId}", IsIrreplaceable: false),

        // A running node may register with both clusters. Only a broker's registration has an epoch that tells them apart.
        RegisterBrokerRecord broker => new($"{broker.IncarnationId} {broker.BrokerEpoch}", IsIrreplaceable: false),

        // Both clusters may have taken these from the same bootstrap file.
        AccessControlEntryRecord or UserScramCredentialRecord => new(UniqueId: null, IsIrreplaceable: true),
        _ => null,
    };
}
