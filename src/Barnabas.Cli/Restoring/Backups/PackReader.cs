using Barnabas.Broker.Backups;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Where packed records are. A reader skips the <paramref name="Missing"/> packs and indexes, even if they are back.</summary>
internal sealed record PackSource(Guid Backup, Guid Series, IReadOnlyList<string> Indexes, IReadOnlyList<string> Missing)
{
    public PackStore In(IObjectStore store, CancellationToken cancellation) => new(new BackupStore(store, Backup), Series, cancellation);

    /// <summary>Returns where the records are now, or null unless a running cluster has swept its packs since.</summary>
    public async Task<PackSource?> AfterSweepAsync(IObjectStore store, CancellationToken cancellation)
    {
        var list = await new BackupStore(store, Backup).ReadAsync(PointList.Name, BackupJson.Default.PointList, cancellation).ConfigureAwait(false);
        return list?.Series == Series && Indexes.Except(list.Indexes).Any() ? this with { Indexes = list.Indexes } : null;
    }
}

/// <summary>Reads copies of logs pack by pack, with one index and a few packs in memory. Owned by one task.</summary>
internal sealed class PackReader(IObjectStore store, PackSource source, CancellationToken cancellation)
{
    private const int MaxDownloads = 6;

    private readonly PackStore _packs = source.In(store, cancellation);
    private readonly HashSet<string> _missing = [.. source.Missing];

    /// <summary>Gets the bytes that were read, and the sum of <see cref="LogCopy.Bytes"/>.</summary>
    public Action<long, long>? OnProgress { get; init; }

    /// <summary>The holes that the audit has found. A copy goes on after them, also when it follows a sweep.</summary>
    public ILookup<(Guid, int), Hole>? Holes { get; init; }

    /// <summary>Returns each copy's batches in order. They are valid until the next ones are asked for.</summary>
    public async IAsyncEnumerable<(PackRange Range, ReadOnlyMemory<byte> Batches)> ReadAsync(IReadOnlyDictionary<(Guid, int), LogCopy> copies)
    {
        long total = copies.Values.Sum(static copy => copy.Bytes);
        long done = 0;
        var left = copies.ToDictionary();
        string? swept = null;
        for (PackSource? next = source; next is { } current;)
        {
            next = null;
            await foreach (Download download in DownloadAsync(current.Indexes, left).ConfigureAwait(false))
            {
                if (!await download.IsIntact.ConfigureAwait(false))
                {
                    next = download.Name == swept ? null : await current.AfterSweepAsync(store, cancellation).ConfigureAwait(false);
                    swept = next is null ? throw Damaged(download.Name) : download.Name;
                    break;
                }

                // The audit has seen only the first indexes, so a copy stops at a gap in later ones.
                foreach (PackRange range in download.Ranges.Where(range => swept is null || Continues(range, left[range.Key].From)))
                {
                    Memory<byte> packed = download.Buffer.AsMemory(range.Position, range.Length);
                    if (PackRange.Within(packed, left[range.Key].From, left[range.Key].End) is { IsEmpty: false } batches)
                    {
                        yield return (range, batches);
                    }

                    left[range.Key] = left[range.Key] with { From = range.End };
                    done += range.Length;
                }

                OnProgress?.Invoke(done, total);
            }
        }

        if (left.Values.Any(static copy => copy.From < copy.End))
        {
            throw new RestoreException(
                "The restore point has expired while its records were read. Start over with another from barnabas restore --list.");
        }
    }

    private bool Continues(PackRange range, long offset) =>
        range.Start <= offset || Holes?[range.Key].Any(new Hole(offset, range.Start).IsWithin) == true;

    private async IAsyncEnumerable<Download> DownloadAsync(IEnumerable<string> indexes, Dictionary<(Guid, int), LogCopy> copies)
    {
        Queue<Download> ahead = [];
        byte[] spare = [];
        foreach (string name in indexes.Where(name => copies.Count > 0 && !_missing.Contains(name)))
        {
            if (await _packs.ReadIndexAsync(name).ConfigureAwait(false) is not { } index)
            {
                ahead.Enqueue(new Download(name, [], [], Task.FromResult(false)));
                break;
            }

            foreach (Pack pack in index.Packs.Where(pack => !_missing.Contains(pack.Name)))
            {
                if (pack.Ranges.Where(range => copies.GetValueOrDefault(range.Key)?.Needs(range) == true).ToArray() is not [_, ..] ranges)
                {
                    continue;
                }

                // Full packs differ a little in size, and each larger one would need a new buffer.
                int size = pack.Size > PackWriter.PackBytes / 2 ? Math.Max(pack.Size, PackWriter.PackBytes) : pack.Size;
                byte[] buffer = spare.Length < pack.Size ? new byte[size] : spare;
                ahead.Enqueue(new Download(pack.Name, ranges, buffer, _packs.TryReadAsync(pack, ranges, buffer)));
                if (ahead.Count == MaxDownloads)
                {
                    spare = ahead.Peek().Buffer;
                    yield return ahead.Dequeue();
                }
            }
        }

        foreach (Download download in ahead)
        {
            yield return download;
        }
    }

    private ObjectStoreException Damaged(string name) => new(
        StoreFault.Unreadable,
        $"{_packs.KeyOf(name)} in {store.Location} is missing or damaged. Put an intact copy in its place. If you have no copy, delete the "
        + "object. A running cluster then saves those partitions again. To restore a lost cluster without the object, "
        + "empty the directories of all "
        + "nodes, and start over with a new --cluster-id, --force and --accept-loss.");

    private sealed record Download(string Name, PackRange[] Ranges, byte[] Buffer, Task<bool> IsIntact);
}
