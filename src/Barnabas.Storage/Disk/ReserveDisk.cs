using System.Runtime.ExceptionServices;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>
/// A disk on which one directory can still be written when the rest is full. A file holds the space for it, and is shortened whenever a write in that directory
/// finds no room. The metadata log needs this, because everything that relieves a full disk has to be recorded there first. Thread-safe.
/// </summary>
/// <param name="disk">The real disk.</param>
/// <param name="favoured">The directory that may use the reserve. The file is next to it.</param>
/// <param name="companions">The names of files next to that directory that may use the reserve too.</param>
internal sealed class ReserveDisk(IDisk disk, string favoured, params string[] companions) : IDisk, ISuffixSearch
{
    public const string FileName = ".metadata-reserve";

    /// <summary>Marks a snapshot from the leader. Without that snapshot, the node cannot learn of anything that frees its disk.</summary>
    public const string DownloadSuffix = "-fetched" + PartialSnapshot;

    private const string PartialSnapshot = ".checkpoint.part";
    private const long MaxReserve = 16 << 20;

    private const int PartOfVolume = 32;

    /// <summary>Released beyond the bytes of a write, for the rest of its last block and for the file system's own needs.</summary>
    private const int Slack = 16 << 10;

    private readonly string _path = Path.Combine(Path.GetDirectoryName(favoured)!, FileName);
    private readonly string[] _prefixes = [favoured, .. companions.Select(name => Path.Combine(Path.GetDirectoryName(favoured)!, name))];
    private readonly Lock _gate = new();

    /// <summary>Creates or refills the reserve if space is getting low but is not nearly exhausted. Call it about once a second.</summary>
    /// <exception cref="IOException">The disk has failed, or has filled up meanwhile.</exception>
    public void Replenish()
    {
        if (disk.ReserveToFill(favoured, MaxReserve, PartOfVolume) is not { } size)
        {
            return;
        }

        lock (_gate)
        {
            using IDiskFile file = disk.Open(_path, create: true);
            file.Fill(size);
        }
    }

    public IDiskFile Open(string path, bool create) =>
        IsFavoured(path) ? new FavouredFile(this, WithReserve(() => disk.Open(path, create))) : disk.Open(path, create);

    public bool FileExists(string path) => disk.FileExists(path);

    public long FileLength(string path) => disk.FileLength(path);

    public long LastModified(string path) => disk.LastModified(path);

    public void SetLastModified(string path, long milliseconds) => disk.SetLastModified(path, milliseconds);

    public void DeleteFile(string path) => disk.DeleteFile(path);

    public void MoveFile(string from, string to) => disk.MoveFile(from, to);

    public bool DirectoryExists(string path) => disk.DirectoryExists(path);

    public void CreateDirectory(string path)
    {
        if (!IsFavoured(path))
        {
            disk.CreateDirectory(path);
            return;
        }

        WithReserve(() =>
        {
            disk.CreateDirectory(path);
            return path;
        });
    }

    public void MoveDirectory(string from, string to) => disk.MoveDirectory(from, to);

    public void DeleteDirectory(string path) => disk.DeleteDirectory(path);

    public bool IsLink(string directory) => disk.IsLink(directory);

    public string[] Files(string directory) => disk.Files(directory);

    public string[] Directories(string directory) => disk.Directories(directory);

    string[] ISuffixSearch.DirectoriesEndingIn(string directory, string suffix) => ISuffixSearch.On(disk, directory, suffix);

    public IDisposable? TryLock(string path) => disk.TryLock(path);

    public (long Total, long Usable) Space(string path) => disk.Space(path);

#pragma warning disable RS0030 // Passes on what the syncer asks for.
    public void SyncDirectory(string path) => disk.SyncDirectory(path);
#pragma warning restore RS0030

    /// <summary>The node's own snapshot can wait, and a large one would take the whole reserve.</summary>
    private bool IsFavoured(string path) => Array.Exists(_prefixes, prefix => path.StartsWith(prefix, StringComparison.Ordinal))
        && (!path.EndsWith(PartialSnapshot, StringComparison.Ordinal) || path.EndsWith(DownloadSuffix, StringComparison.Ordinal));

    private T WithReserve<T>(Func<T> create)
    {
        while (true)
        {
            try
            {
                return create();
            }
            catch (IOException full) when (full.IsDiskFull())
            {
                ReleaseOrThrow(0, full);
            }
        }
    }

    /// <summary>Releases only what one write needs, because appends to partitions take whatever is left over.</summary>
    private void ReleaseOrThrow(int bytes, IOException full)
    {
        lock (_gate)
        {
            if (!disk.FileExists(_path) || disk.FileLength(_path) == 0)
            {
                ExceptionDispatchInfo.Throw(full);
            }

            using IDiskFile file = disk.Open(_path, create: false);
            file.SetLength(Math.Max(0, file.Length - bytes - Slack));

            // A journaling file system hands the blocks out again only after the truncation is on the disk.
            LogSyncer.Beside(disk, _path).Sync(file, _path);
        }
    }

    private sealed class FavouredFile(ReserveDisk owner, IDiskFile file) : IDiskFile
    {
        public SafeFileHandle? Handle => file.Handle;

        public long Length => file.Length;

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            while (true)
            {
                try
                {
                    file.Write(bytes, position);
                    return;
                }
                catch (IOException full) when (full.IsDiskFull())
                {
                    owner.ReleaseOrThrow(bytes.Length, full);
                }
            }
        }

        public int Read(Span<byte> destination, long position) => file.Read(destination, position);

        public void SetLength(long length) => file.SetLength(length);

#pragma warning disable RS0030
        public void Flush() => file.Flush();
#pragma warning restore RS0030

        public bool IsCached(long position, int length) => file.IsCached(position, length);

        public void StartReading(long position, long length) => file.StartReading(position, length);

        public void StartWriteBack(long position, long length) => file.StartWriteBack(position, length);

        public void DropFromCache(long position, long length) => file.DropFromCache(position, length);

        public void Dispose() => file.Dispose();
    }
}
