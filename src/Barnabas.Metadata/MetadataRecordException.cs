namespace Barnabas.Metadata;

/// <summary>
/// A metadata record cannot be read or contradicts the state that it is applied to. The log is damaged or was written by a newer version.
/// </summary>
internal sealed class MetadataRecordException : Exception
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
