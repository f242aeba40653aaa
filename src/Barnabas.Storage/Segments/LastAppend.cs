namespace Barnabas.Storage.Segments;

/// <summary>
/// Where the last append to a segment began. Followers and consumers that keep up ask for exactly that, and so need no
/// search in the file. Written under the append lock, and read by any thread.
/// </summary>
internal sealed class LastAppend(long baseOffset)
{
    private const long None = -1;

    /// <summary>The relative offset and the position in one word, so that a reader sees both of the same append.</summary>
    private long _entry = None;

    public void Set(long offset, int position) => Volatile.Write(ref _entry, ((offset - baseOffset) << 32) | (uint)position);

    public void Forget() => Volatile.Write(ref _entry, None);

    public bool BeganAt(long offset, out int position)
    {
        long entry = Volatile.Read(ref _entry);
        position = (int)entry;
        return entry >= 0 && baseOffset + (entry >> 32) == offset;
    }
}
