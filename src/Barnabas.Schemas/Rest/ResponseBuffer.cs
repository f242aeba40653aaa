using System.Buffers;
using Barnabas.Schemas.Registry;

namespace Barnabas.Schemas.Rest;

/// <summary>
/// Collects a response, and reserves each piece before allocating it. The result has no spare capacity, because only its
/// length is counted while a client reads it.
/// </summary>
internal sealed class ResponseBuffer(CallMemory? memory) : IBufferWriter<byte>
{
    private const int MinScratchBytes = 1024;

    private readonly List<byte[]> _pieces = [];
    private byte[] _scratch = [];
    private int _length;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        int size = Math.Max(sizeHint, MinScratchBytes);
        if (size > _scratch.Length)
        {
            memory?.Keep(size - _scratch.Length);
            _scratch = new byte[size];
        }

        return _scratch;
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Advance(int count)
    {
        // Once for the piece, and once for its place in the result.
        memory?.Keep(2L * count);
        _pieces.Add(_scratch[..count]);
        _length += count;
    }

    public byte[] ToArray()
    {
        if (_pieces is [var only])
        {
            return only;
        }

        byte[] all = new byte[_length];
        int position = 0;
        foreach (byte[] piece in _pieces)
        {
            piece.CopyTo(all, position);
            position += piece.Length;
        }

        return all;
    }
}
