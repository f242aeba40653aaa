namespace Barnabas.Protocol.Records;

/// <summary>Never thrown: every codec works without a native library. Kept for programs that catch it.</summary>
public sealed class CodecUnavailableException(CompressionCodec codec, string library, string debianPackage, Exception innerException)
    : Exception($"The {codec} codec needs {library}, which was not found: install it (apt-get install {debianPackage}).", innerException)
{
    public CompressionCodec Codec { get; } = codec;
}
