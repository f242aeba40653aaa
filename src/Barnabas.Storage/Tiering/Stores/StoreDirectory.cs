using System.IO.Enumeration;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tiering.Stores;

/// <summary>
/// The files of a <see cref="DirectoryStore"/>. Every method waits for the disk. It does not use <see cref="IDisk"/>, because a
/// share needs other calls than a log directory: opening without the right to write, deleting a directory only if it is empty, and
/// one kind of lock, since NFS makes the two kinds conflict. Thread-safe.
/// </summary>
internal sealed partial class StoreDirectory(string root, StoreContext context)
{
    /// <summary>Holds the lock and unfinished uploads, and shows that the share is mounted. It is never deleted.</summary>
    public const string OwnDirectory = ".barnabas-store";

    public const int MaxPageSize = 5000;

    /// <summary>A volume's root has it even when it is empty, and only the superuser may read it.</summary>
    private const string LostAndFound = "lost+found";

    private const int MaxRenames = 10;
    private const string UploadSuffix = ".upload";
    private static readonly TimeSpan MaxUploadAge = TimeSpan.FromDays(1);

    private volatile bool _wasMarked;
    private volatile bool _hasCleaned;

    public string Root { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));

    private string Own => Path.Join(Root, OwnDirectory);

    public Upload BeginUpload(string key)
    {
        string path = PathOf(key);
        PrepareToWrite();
        return new Upload(this, Path.Join(Own, $"{HashOf(key)}.{RandomNumberGenerator.GetHexString(16)}{UploadSuffix}"), path);
    }

    /// <summary>Returns null if another writer holds the lock.</summary>
    public bool? TryReplace(string key, ReadOnlySpan<byte> content, string? expectedVersion)
    {
        PrepareToWrite();
        using FileStream? locked = TryLock();
        if (locked is null)
        {
            return null;
        }

        if (Get(key, Array.MaxLength)?.Version != expectedVersion)
        {
            return false;
        }

        using Upload upload = BeginUpload(key);
        upload.Append(content, sync: false);
        upload.Commit();
        return true;
    }

    public StoredObject? Get(string key, int maxBytes)
    {
        using DiskFile? file = OpenToRead(key);
        if (file is null)
        {
            return null;
        }

        long length = file.Length;
        if (length > maxBytes)
        {
            throw new ObjectStoreException(StoreFault.Unreadable, $"{key} in {Root} has {length} bytes, and at most {maxBytes} were expected.");
        }

        byte[] bytes = new byte[length];
        ReadOnlyMemory<byte> content = bytes.AsMemory(0, file.Read(bytes, 0));
        return new StoredObject(content, Convert.ToHexString(SHA256.HashData(content.Span)));
    }

    public int Read(string key, long position, Span<byte> destination)
    {
        using DiskFile file = OpenToRead(key) ?? throw new ObjectStoreException(StoreFault.NoSuchObject, $"{key} does not exist in {Root}.");
        return file.Read(destination, position);
    }

    /// <summary>Lists in the order of the keys, so the last key of a page says where the next begins.</summary>
    public ObjectPage List(string prefix, string? after)
    {
        StoreKeys.CheckedPrefix(prefix, Root);
        List<ListedObject> objects = [.. Walk("", Folded(prefix), Folded(after ?? "")).Take(MaxPageSize)];
        CheckRoot();
        return new ObjectPage(objects, objects.Count == MaxPageSize ? objects[^1].Key : null);
    }

    public void Delete(string key)
    {
        string path = PathOf(key);
        CheckRoot();
        DeleteUploads($"{HashOf(key)}.*{UploadSuffix}", static _ => true);
        try
        {
            File.Delete(path);
            Sync(Path.GetDirectoryName(path)!);
        }
        catch (IOException failure) when (failure is DirectoryNotFoundException || !Exists(Path.GetDirectoryName(path)!))
        {
            // The object went with its directory, which an upload may have created again since.
        }

        DeleteEmptyParents(path);
        CheckRoot();
    }

    private static string HashOf(string key) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(key)), 0, 16);

    /// <summary>Unlike <see cref="Directory.Exists"/>, it does not take a failure of the share for a missing directory.</summary>
    private static bool Exists(string directory)
    {
        try
        {
            return File.GetAttributes(directory).HasFlag(FileAttributes.Directory);
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }

    /// <summary>
    /// A topic's name and id may exceed the 255 characters of a file name. The rest then goes one level down, after a plus.
    /// </summary>
    private static string Folded(string key) => FullName().Replace(key, "$0/+");

    private static string Unfolded(string path) => Fold().Replace(path, "");

    [GeneratedRegex("(?<![^/])[^/]{255}(?=[^/])")]
    private static partial Regex FullName();

    [GeneratedRegex(@"/\+(?<=[^/]{255}/\+)")]
    private static partial Regex Fold();

    /// <summary>The folder of the backups, and those of tiered topics, whose names end with the topic's id.</summary>
    [GeneratedRegex("^_barnabas$|.-[A-Za-z0-9_-]{22}$")]
    private static partial Regex FolderOfObjects();

    private static void Sync(string directory) => new LogSyncer(FileDisk.Instance, directory).SyncDirectory(directory);

    private string PathOf(string key)
    {
        StoreKeys.Checked(key, Root);

        // Windows drops dots and spaces at the end of a name, and reads a colon as a drive or a stream.
        bool isRewritten = OperatingSystem.IsWindows() && key.Split('/').Any(static part => part[^1] is '.' or ' ' || part.Contains(':'));
        return isRewritten || key.Split('/')[0].Equals(OwnDirectory, StringComparison.OrdinalIgnoreCase)
            ? throw new ObjectStoreException(StoreFault.Unreadable, $"'{key}' cannot be the name of a file in {Root}.")
            : Path.Join(Root, Folded(key).Replace('/', Path.DirectorySeparatorChar));
    }

    /// <summary>
    /// A share that is not mounted leaves an empty directory. Uploads would land on the local disk, and every object would seem to
    /// be gone. So a directory counts as a new store only if nothing says that it has been used.
    /// </summary>
    private void CheckRoot()
    {
        // Read first: another thread may mark the directory meanwhile.
        bool wasMarked = _wasMarked;
        if (Exists(Own))
        {
            _wasMarked = true;
            return;
        }

        if (!Exists(Root))
        {
            throw new ObjectStoreException(StoreFault.NoSuchBucket, $"The directory {Root} does not exist. Mount its share, or create it.");
        }

        if (wasMarked || (context.ExpectsObjects() && Directory.EnumerateDirectories(Root).All(static path => Path.GetFileName(path) == LostAndFound)))
        {
            throw new ObjectStoreException(
                StoreFault.NoSuchBucket,
                $"The directory {Root} has lost its contents, so its share is probably not mounted. Mount it. To go on with an empty store, create the directory {Own}.");
        }
    }

    private void PrepareToWrite()
    {
        CheckRoot();
        if (!_wasMarked)
        {
            PrivateFiles.CreateDirectory(Own);
            Sync(Root);
            _wasMarked = true;
        }

        if (!_hasCleaned)
        {
            DateTime oldest = context.Time.GetUtcNow().UtcDateTime - MaxUploadAge;
            DeleteUploads($"*{UploadSuffix}", path => File.GetLastWriteTimeUtc(path) < oldest);

            // A failure is expected: another broker's user owns the folder, or the share takes its rights from the mount.
            _ = PrivateFiles.Restrict(Root, FolderOfObjects().IsMatch);
            _hasCleaned = true;
        }
    }

    private void DeleteUploads(string pattern, Func<string, bool> isDue)
    {
        foreach (string path in Exists(Own) ? Directory.GetFiles(Own, pattern).Where(isDue) : [])
        {
            File.Delete(path);
        }
    }

    private FileStream? TryLock()
    {
        const int WouldBlockOnLinux = 11;
        const int WouldBlockOnBsd = 35;
        const int WindowsSharingViolation = unchecked((int)0x80070020);
        try
        {
            return PrivateFiles.OpenOrCreate(Path.Join(Own, "lock"), FileShare.None);
        }
        catch (IOException failure) when (failure.HResult is WouldBlockOnLinux or WouldBlockOnBsd or WindowsSharingViolation)
        {
            return null;
        }
    }

    private DiskFile? OpenToRead(string key)
    {
        string path = PathOf(key);
        CheckRoot();
        try
        {
            return new DiskFile(File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete), path);
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            CheckRoot();
            return null;
        }
    }

    private IEnumerable<ListedObject> Walk(string directory, string prefix, string after)
    {
        foreach (string key in Entries(directory, prefix, after))
        {
            if (key[^1] == '/')
            {
                foreach (ListedObject listed in Walk(key, prefix, after))
                {
                    yield return listed;
                }
            }
            else if (Describe(key) is { } listed)
            {
                yield return listed;
            }
        }
    }

    /// <summary>Not with <see cref="FileInfo.Exists"/>, which takes a failure of the share for a missing file.</summary>
    private ListedObject? Describe(string folded)
    {
        try
        {
            var file = new FileInfo(Path.Join(Root, folded));
            return new ListedObject(Unfolded(folded), file.Length, new DateTimeOffset(file.LastWriteTimeUtc).ToUnixTimeMilliseconds());
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>The keys in one directory that a listing needs, sorted. Those of directories end with a slash.</summary>
    private List<string> Entries(string directory, string prefix, string after)
    {
        var options = new EnumerationOptions { AttributesToSkip = 0, IgnoreInaccessible = false };
        try
        {
            var keys = new FileSystemEnumerable<string>(
                Path.Join(Root, directory), (ref entry) => string.Concat(directory, entry.FileName, entry.IsDirectory ? "/" : ""), options);
            return [.. keys.Where(IsWanted).Order(StringComparer.Ordinal)];
        }
        catch (DirectoryNotFoundException)
        {
            // Its last object was deleted meanwhile. If it is the root, the caller finds out.
            return [];
        }

        bool IsWanted(string key) => key is not ($"{OwnDirectory}/" or $"{LostAndFound}/")
            && (key.StartsWith(prefix, StringComparison.Ordinal) || Contains(key, prefix))
            && (string.CompareOrdinal(key, after) > 0 || Contains(key, after));

        static bool Contains(string key, string other) => key[^1] == '/' && other.StartsWith(key, StringComparison.Ordinal);
    }

    private IEnumerable<string> ParentsBelowRoot(string path)
    {
        for (string parent = Path.GetDirectoryName(path)!; parent.Length > Root.Length; parent = Path.GetDirectoryName(parent)!)
        {
            yield return parent;
        }
    }

    private void DeleteEmptyParents(string path)
    {
        foreach (string parent in ParentsBelowRoot(path))
        {
            try
            {
                Directory.Delete(parent, recursive: false);
            }
            catch (DirectoryNotFoundException)
            {
                // Another process was faster, but may have stopped before the next parent.
            }
            catch (IOException)
            {
                // It holds other objects.
                return;
            }
        }
    }

    private void Publish(string temporary, string path)
    {
        for (int attempt = 1; ; attempt++)
        {
            // Creating the parents must not create the root.
            CheckRoot();
            bool hasParent = false;
            try
            {
                PrivateFiles.CreateDirectory(Path.GetDirectoryName(path)!);
                hasParent = true;
                FileDisk.Instance.MoveFile(temporary, path);
                break;
            }
            catch (IOException failure)
                when ((!hasParent || failure is DirectoryNotFoundException or FileNotFoundException) && attempt < MaxRenames)
            {
                // A deletion has removed the directory while it was empty. During its creation, .NET reports that as "already exists".
            }
        }

        // Another process may have created a parent without having synced it yet.
        foreach (string parent in ParentsBelowRoot(path).Append(Root))
        {
            Sync(parent);
        }
    }

    /// <summary>An object that is being written under a temporary name. Disposing of it before the commit deletes it.</summary>
    public sealed class Upload(StoreDirectory directory, string temporary, string path) : IDisposable
    {
        private readonly IDiskFile _file = FileDisk.Instance.Open(temporary, create: true);
        private readonly LogSyncer _syncer = LogSyncer.Beside(FileDisk.Instance, temporary);
        private long _length;
        private bool _isCommitted;

        public void Append(ReadOnlySpan<byte> bytes, bool sync)
        {
            _file.Write(bytes, _length);
            _length += bytes.Length;
            if (sync)
            {
                _syncer.Sync(_file, temporary);
            }
        }

        public void Commit()
        {
            _syncer.Sync(_file, temporary);
            _file.Dispose();
            directory.Publish(temporary, path);
            _isCommitted = true;
        }

        public void Dispose()
        {
            _file.Dispose();
            if (!_isCommitted && File.Exists(temporary))
            {
                File.Delete(temporary);
            }
        }
    }
}
