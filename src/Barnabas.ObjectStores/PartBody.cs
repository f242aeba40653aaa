using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary>The body of one request. It reports its progress, so that a slow link is not taken for a store that hangs.</summary>
internal sealed class PartBody(byte[] array, int length, ObjectContent content)
    : MemoryStream(array, 0, length, writable: false), IProgress<long>
{
    public byte[] Array { get; } = array;

    /// <summary>The length, which stays available after an SDK has closed the stream.</summary>
    public int Count { get; } = length;

    /// <summary>In a derived class, the other ways to read or copy a range call this one.</summary>
    public override int Read(byte[] buffer, int offset, int count)
    {
        OnProgress();
        return base.Read(buffer, offset, count);
    }

    /// <summary>For Azure's SDK, which sends a copy of a whole blob.</summary>
    public void Report(long value) => OnProgress();

    /// <summary>A new stream of the same bytes, because an SDK may close the one of an earlier attempt.</summary>
    public PartBody Reopen() => new(Array, Count, content);

    private void OnProgress()
    {
        content.OnProgress();
        Attempt.Current?.OnProgress();
    }
}
