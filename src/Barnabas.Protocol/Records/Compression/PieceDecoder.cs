namespace Barnabas.Protocol.Records;

/// <summary>Decompresses one stream piece by piece. Unless it is strict, it accepts the same bytes as its codec. Owned by one reader.</summary>
internal abstract class PieceDecoder : IDisposable
{
    /// <summary>The reader must leave this much of the output in the buffer, because later pieces may refer to it.</summary>
    public const int HistoryBytes = 64 * 1024;

    /// <summary>The memory that the next piece takes, if the sender can make it large.</summary>
    public virtual long NeededBytes => 0;

    /// <exception cref="InvalidRecordsException">There is no such codec.</exception>
    public static PieceDecoder Open(CompressionCodec codec, ReadOnlyMemory<byte> source, bool isStrict = false) => Compression.For(codec) switch
    {
        GzipCodec => new GzipCodec.Pieces(source),
        SnappyCodec => new SnappyCodec.Pieces(source),
        Lz4Codec lz4 => new Lz4Codec.Pieces(lz4, source, isStrict),
        var zstd => new ZstdCodec.Pieces((ZstdCodec)zstd, source),
    };

    /// <summary>Appends a piece, which may be empty. Returns false if it was the last.</summary>
    /// <exception cref="InvalidRecordsException">The stream is malformed.</exception>
    public abstract bool Read(PooledBuffer target);

    public virtual void Dispose()
    {
    }
}
