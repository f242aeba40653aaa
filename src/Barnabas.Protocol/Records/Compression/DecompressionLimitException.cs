using Barnabas.Protocol.Errors;

namespace Barnabas.Protocol.Records;

/// <summary>Compressed records are larger, once decompressed, than the reader allows.</summary>
internal sealed class DecompressionLimitException(int maxBytes)
    : InvalidRecordsException($"The records take more than {maxBytes} bytes decompressed.", ErrorCode.MessageTooLarge)
{
    public int MaxBytes { get; } = maxBytes;
}
