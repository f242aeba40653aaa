namespace Barnabas.Protocol.Wire;

/// <summary>A stream without a length or a position. A subclass overrides the directions that it has.</summary>
internal abstract class SequentialStream(FileAccess access) : Stream
{
    public override bool CanRead => access != FileAccess.Write;

    public override bool CanWrite => access != FileAccess.Read;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
    }
}
