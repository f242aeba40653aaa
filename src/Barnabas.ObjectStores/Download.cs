using System.Net.Http.Headers;

namespace Barnabas.ObjectStores;

/// <summary>The response to a read, whose body is still to come. <paramref name="ContentRange"/> is that header, if there is one.</summary>
internal sealed record Download(Stream Body, long Length, string Version, string? ContentRange, IDisposable Owner) : IDisposable
{
    /// <summary>Whether the body is the range that was asked for, or as much of it as the object has. A proxy may ignore ranges.</summary>
    public bool IsRange(long position, int length)
    {
        if (string.IsNullOrEmpty(ContentRange))
        {
            return position == 0 && Length >= 0 && Length <= length;
        }

        // For a range that begins at the end, Azurite sends no error but an empty body, and the size after a range that is not valid.
        if (Length == 0)
        {
            return ContentRange.EndsWith($"/{position}", StringComparison.Ordinal);
        }

        return ContentRangeHeaderValue.TryParse(ContentRange, out ContentRangeHeaderValue? range)
            && range.From == position
            && Length == Math.Min(length, (range.Length ?? long.MaxValue) - position);
    }

    /// <summary>Fills all of <paramref name="destination"/> from the body.</summary>
    public async Task ReadAsync(Memory<byte> destination, CancellationToken cancellation)
    {
        while (!destination.IsEmpty)
        {
            int read = await Body.ReadAtLeastAsync(destination, 1, throwOnEndOfStream: true, cancellation).ConfigureAwait(false);
            destination = destination[read..];
            Attempt.Current?.OnProgress();
        }
    }

    public void Dispose() => Owner.Dispose();
}
