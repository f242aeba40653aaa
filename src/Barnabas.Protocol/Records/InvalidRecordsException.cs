using Barnabas.Protocol.Errors;

namespace Barnabas.Protocol.Records;

/// <summary>
/// Bytes that should be records are not: a length, count, checksum or compressed stream is wrong. Reading malicious records never throws any other
/// exception.
/// </summary>
internal class InvalidRecordsException : Exception
{
    public InvalidRecordsException(string message, ErrorCode errorCode = ErrorCode.InvalidRecord, Exception? innerException = null)
        : base(message, innerException) => ErrorCode = errorCode;

    /// <summary>The error code to respond with.</summary>
    public ErrorCode ErrorCode { get; }
}
