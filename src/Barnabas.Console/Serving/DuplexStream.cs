using Barnabas.Protocol.Wire;

namespace Barnabas.WebConsole.Serving;

/// <summary>Joins the two directions of a connection into the one stream that TLS needs. Owns neither.</summary>
internal sealed class DuplexStream(Stream input, Stream output) : SequentialStream(FileAccess.ReadWrite)
{
    public override int Read(byte[] buffer, int offset, int count) => input.Read(buffer, offset, count);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => input.ReadAsync(buffer, cancellationToken);

    public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer, offset, count);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => output.WriteAsync(buffer, cancellationToken);

    public override void Flush() => output.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);
}
