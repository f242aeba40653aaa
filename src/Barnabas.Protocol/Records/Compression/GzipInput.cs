using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Records;

/// <summary>
/// Makes a truncated gzip stream an error; <c>GZipStream</c> by itself just ends. One more byte follows the source. A
/// decoder that has finished stops at that byte, because it begins no further member. One that asks for more has not.
/// </summary>
internal sealed class GzipInput(Stream source) : SequentialStream(FileAccess.Read)
{
    /// <summary>It cannot complete a trailer either, because it would be the highest byte of the size.</summary>
    private const byte EndMark = 0xFF;

    private bool _hasEnded;

    public override int Read(byte[] buffer, int offset, int count)
    {
        int read = source.Read(buffer, offset, count);
        if (read > 0 || count == 0)
        {
            return read;
        }

        if (_hasEnded)
        {
            throw new InvalidDataException("The stream ends within a member.");
        }

        _hasEnded = true;
        buffer[offset] = EndMark;
        return 1;
    }
}
