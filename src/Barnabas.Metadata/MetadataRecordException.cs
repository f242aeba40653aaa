using System.ComponentModel;

namespace Barnabas.Metadata;

/// <summary>
/// A metadata record cannot be read or contradicts the state that it is applied to. The log is damaged or was written by a newer version.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MetadataRecordException : Exception
{
    public MetadataRecordException(string message)
        : base(message)
    {
    }

    public MetadataRecordException(string message, Exception cause)
        : base(message, cause)
    {
    }
}
