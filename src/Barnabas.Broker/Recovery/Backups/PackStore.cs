using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Backups;

/// <summary>
/// The packs, indexes and kept points of one <see cref="PointList"/>. Each is written once, under a random name that begins
/// with its round. Thread-safe.
/// </summary>
internal sealed class PackStore(BackupStore backup, Guid series, CancellationToken cancellation)
{
    public const string Root = "records/";

    private readonly string _folder = FolderOf(series);
    private long _writtenBytes;

    public long WrittenBytes => Interlocked.Read(ref _writtenBytes);

    public static string FolderOf(Guid series) => $"{Root}{KafkaUuid.ToText(series)}/";

    public static string NewName(long round, string kind, Random random) => $"{round}-{random.NextInt64():x16}.{kind}";

    /// <summary>Returns null for a name that no round has made.</summary>
    public static long? RoundOf(string name) =>
        long.TryParse(name.Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out long round) ? round : null;

    public string KeyOf(string name) => backup.KeyOf(_folder + name);

    public Task PutAsync(string name, ReadOnlyMemory<byte> content)
    {
        Interlocked.Add(ref _writtenBytes, content.Length);
        return backup.Store.PutAsync(KeyOf(name), ObjectContent.Of(content), cancellation);
    }

    public Task PutAsync<T>(string name, T document, JsonTypeInfo<T> type, bool mayCompress = false)
        where T : BackupDocument => PutAsync(name, backup.Encode(_folder + name, document, type, mayCompress));

    /// <summary>Returns its name.</summary>
    public async Task<string> PutIndexAsync(long round, IReadOnlyList<Pack> packs, Random random)
    {
        string name = NewName(round, "index", random);
        await PutAsync(name, new PackIndex { WriterEpoch = 0, Packs = packs }, BackupJson.Default.PackIndex).ConfigureAwait(false);
        return name;
    }

    /// <summary>Returns null if it is missing or damaged.</summary>
    public async Task<PackIndex?> ReadIndexAsync(string name)
    {
        var index = await backup.ReadIfIntactAsync(_folder + name, BackupJson.Default.PackIndex, cancellation).ConfigureAwait(false);
        return index?.Packs.All(IsFilled) == true ? index : null;
    }

    public async Task<RestorePoint> ReadPointAsync(KeptPoint kept) => kept.Narrow(
        await backup.ReadAsync(_folder + kept.Name, BackupJson.Default.RestorePoint, cancellation).ConfigureAwait(false)
        ?? throw backup.Unreadable(
            _folder + kept.Name,
            $"The object is missing, so restore point {kept.Round} cannot be used. Unless it has just expired, put a copy in its place."));

    /// <summary>
    /// Reads ranges with one request, to the positions that they have in the pack. Returns false if they are missing or
    /// damaged. After that or a failure, the buffer must not be used again.
    /// </summary>
    public async Task<bool> TryReadAsync(Pack pack, IReadOnlyList<PackRange> ranges, byte[] buffer)
    {
        int first = ranges[0].Position;
        Memory<byte> wanted = buffer.AsMemory(first..(ranges[^1].Position + ranges[^1].Length));
        try
        {
            int read = await backup.Store.ReadInPlaceAsync(KeyOf(pack.Name), first, wanted, cancellation).ConfigureAwait(false);
            return read == wanted.Length
                && ranges.All(range => PackRange.ChecksumOf(buffer.AsSpan(range.Position, range.Length)) == range.Checksum);
        }
        catch (ObjectStoreException failure) when (failure.Fault == StoreFault.NoSuchObject)
        {
            return false;
        }
    }

    /// <summary>Returns the size of each object, by its name.</summary>
    public async Task<Dictionary<string, long>> ListAsync()
    {
        Dictionary<string, long> sizes = [];
        string prefix = KeyOf("");
        await foreach (ListedObject listed in backup.Store.ListAllAsync(prefix, cancellation).ConfigureAwait(false))
        {
            sizes[listed.Key[prefix.Length..]] = listed.Size;
        }

        return sizes;
    }

    public async Task DeleteAllAsync(IEnumerable<string> names)
    {
        ObjectStoreException? refusal = null;
        foreach (string name in names.Order(StringComparer.Ordinal))
        {
            try
            {
                await backup.Store.DeleteAsync(KeyOf(name), cancellation).ConfigureAwait(false);
            }
            catch (ObjectStoreException failure) when (failure.Fault == StoreFault.AccessDenied)
            {
                // A locked object must not keep the others.
                refusal ??= failure;
            }
        }

        if (refusal is not null)
        {
            throw refusal;
        }
    }

    private static bool IsFilled(Pack pack)
    {
        long end = 0;
        foreach (PackRange range in pack.Ranges)
        {
            if (range.Position != end || range.Length <= 0)
            {
                return false;
            }

            end += range.Length;
        }

        return end == pack.Size;
    }
}
