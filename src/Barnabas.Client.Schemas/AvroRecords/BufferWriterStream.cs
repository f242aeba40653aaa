using System.Buffers;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Schemas.AvroRecords;

/// <summary>Lets Apache.Avro, which knows only streams, write into a producer's buffer.</summary>
internal sealed class BufferWriterStream(IBufferWriter<byte> target) : SequentialStream(FileAccess.Write)
{
    public override void Write(byte[] buffer, int offset, int count) => target.Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer) => target.Write(buffer);

    public override void WriteByte(byte value)
    {
        target.GetSpan(1)[0] = value;
        target.Advance(1);
    }
}
