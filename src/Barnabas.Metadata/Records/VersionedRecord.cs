using System.ComponentModel;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Records;

/// <summary>
/// A metadata record and the version in which it is written. Immutable by convention: the message is never modified once it is here.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct VersionedRecord(IMetadataRecord Message, short Version);
