using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Copying;

/// <summary>The outcome of a <see cref="CopyAppend"/>.</summary>
/// <param name="Error">After a retriable error the batches may have been written.</param>
/// <param name="LogEnd">
/// Without an error, the committed end, which is below that of the batches if the disk has filled up. With OFFSET_OUT_OF_RANGE, the
/// leader's end. Otherwise -1.
/// </param>
/// <param name="Message">Explains the error.</param>
internal readonly record struct CopyResult(ErrorCode Error, long LogEnd, string? Message);
