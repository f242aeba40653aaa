using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Records;

/// <summary>Lets stream classes write to a pooled buffer. Owned by one call.</summary>
internal sealed class PooledBufferStream(PooledBuffer target) : SequentialStream(FileAccess.Write)
{
    public override void Write(byte[] buffer, int offset, int count) => target.Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer) => target.Write(buffer);
}
