namespace Barnabas.Tools.Producing;

/// <summary>The members of a record in an export, which spells them in camel case. The usual ones come first.</summary>
internal enum ExportMember
{
    Key,
    Value,
    Topic,
    Partition,
    Offset,
    Timestamp,
    Headers,
    PartitionCount,
    KeyHash,
    KeySchema,
    ValueSchema,
    KeyBase64,
    ValueBase64,
    KeyFormat,
    ValueFormat,
    KeyChecksum,
    ValueChecksum,
    DeliveryCount,
    Transaction,
}
