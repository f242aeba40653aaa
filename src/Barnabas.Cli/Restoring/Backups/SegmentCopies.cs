using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Gives a rehearsal its own tiered segments, because both clusters delete theirs as retention demands. Stateless.</summary>
internal static class SegmentCopies
{
    private const int ConcurrentCopies = 4;

    /// <summary>Skips the objects that an interrupted run, or another node, has copied.</summary>
    /// <exception cref="RestoreException">A segment has expired.</exception>
    public static async Task RunAsync(
        IObjectStore source, IObjectStore target, RestoreFacts facts, RestorePlan plan, Action<long, long> onProgress, CancellationToken cancellation)
    {
        string[] keys =
        [
            .. from log in plan.Logs
               from segment in facts.Stored.GetValueOrDefault((log.TopicId, log.Partition))?.Segments ?? []
               where segment.EndOffset >= log.Start && segment.StartOffset < log.LocalStart
               from suffix in new[] { ObjectSuffix.Log, ObjectSuffix.Indexes, ObjectSuffix.Manifest }
               select ObjectKeys.Of(segment, suffix),
        ];
        if (keys.Length == 0)
        {
            return;
        }

        Dictionary<string, long> sizes = await SizesAsync(source, cancellation).ConfigureAwait(false);
        Dictionary<string, long> copied = await SizesAsync(target, cancellation).ConfigureAwait(false);
        Content[] objects =
            [.. keys.Except(copied.Keys).Select(key => new Content(source, key, sizes.TryGetValue(key, out long size) ? size : throw Gone(key)))];
        long total = objects.Sum(static one => one.Length);
        long done = 0;
        foreach (Content[] some in objects.Chunk(ConcurrentCopies))
        {
            await Task.WhenAll(some.Select(one => target.PutAsync(one.Key, one, cancellation))).ConfigureAwait(false);
            done += some.Sum(static one => one.Length);
            onProgress(done, total);
        }
    }

    private static RestoreException Gone(string key) =>
        new($"{key} has expired during the rehearsal. Start over with another restore point from barnabas restore --list.");

    private static ValueTask<Dictionary<string, long>> SizesAsync(IObjectStore store, CancellationToken cancellation) =>
        store.ListAllAsync("", cancellation).ToDictionaryAsync(static one => one.Key, static one => one.Size, null, cancellation);

    private sealed class Content(IObjectStore store, string key, long length) : ObjectContent
    {
        public string Key => key;

        public override long Length => length;

        public override async ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
        {
            if (!destination.IsEmpty && await store.ReadAsync(key, position, destination, cancellation).ConfigureAwait(false) < destination.Length)
            {
                throw new ObjectStoreException(StoreFault.Unreadable, $"{key} in {store.Location} is shorter than its listing says.");
            }
        }
    }
}
