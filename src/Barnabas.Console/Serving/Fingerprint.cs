using System.Text.Json;

namespace Barnabas.WebConsole.Serving;

/// <summary>Hashes a response's JSON while writing it to another stream, so that changes can be detected without keeping the JSON. Used once.</summary>
internal sealed class Fingerprint(Stream target) : Stream
{
    private HashCode _hash;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    private int Hash => _hash.ToHashCode();

    /// <summary>Writes a response, and returns its hash.</summary>
    public static async Task<int> WriteAsync(Stream target, object answer, CancellationToken cancellation)
    {
        var fingerprint = new Fingerprint(target);
        await JsonSerializer.SerializeAsync(fingerprint, answer, ApiCall.Json, cancellation);
        return fingerprint.Hash;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _hash.AddBytes(buffer.Span);
        return target.WriteAsync(buffer, cancellationToken);
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => target.FlushAsync(cancellationToken);

    public override void Flush() => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
