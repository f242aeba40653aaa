using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tiering.Cache;

/// <summary>An open file of the cache. It is never written again, because a socket may still be sending its pages.</summary>
internal sealed record CacheFile(string Path, IDiskFile Content, int Length)
{
    /// <exception cref="IOException">The disk failed, or the file is too short.</exception>
    public void ReadExactly(int position, Span<byte> destination)
    {
        if (Content.Read(destination, position) != destination.Length)
        {
            throw new EndOfStreamException($"{Path} has become shorter.");
        }
    }
}
