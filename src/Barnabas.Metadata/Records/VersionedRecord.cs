using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Records;

/// <summary>
/// A metadata record and the version in which it is written. Immutable by convention: the message is never modified once it is here.
/// </summary>
internal readonly record struct VersionedRecord(IMetadataRecord Message, short Version);
