using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Segments;

/// <summary>
/// One file of a segment. It stays open while it is in use, and after that for as long as <see cref="OpenFiles"/> has room for it. Its owner may close and
/// delete it while a fetch still sends from it; the last user then closes the handle. Thread-safe.
/// </summary>
internal sealed class SegmentFile
{
    /// <summary>The value of <see cref="_users"/> while the file is not open.</summary>
    private const int NotOpen = -1;

    private readonly OpenFiles _files;
    private readonly Lock _changing = new();
    private IDiskFile? _file;
    private int _users = NotOpen;
    private volatile bool _usedLately;
    private volatile bool _closed;
    private bool _isThere;
    private string _path;

    public SegmentFile(OpenFiles files, string path)
    {
        _files = files;
        _path = path;
        Node = new LinkedListNode<SegmentFile>(this);
    }

    public string Path => Volatile.Read(ref _path);

    public bool Exists => IsOpen || _files.Disk.FileExists(Path);

    /// <summary>Bytes on disk; 0 if there is no file yet.</summary>
    public long Length
    {
        get
        {
            // Take the lock: a file that is renamed or deleted between these calls would look like a broken disk.
            lock (_changing)
            {
                return _file is { } file ? file.Length
                    : _files.Disk.FileExists(_path) ? _files.Disk.FileLength(_path)
                    : 0;
            }
        }
    }

    /// <summary>When the file was last written, in milliseconds since the epoch; null if there is no file.</summary>
    public long? LastModified
    {
        get
        {
            lock (_changing)
            {
                return _files.Disk.FileExists(_path) ? _files.Disk.LastModified(_path) : null;
            }
        }
    }

    /// <summary>This file's node in the list of open files. Belongs to <see cref="OpenFiles"/>.</summary>
    internal LinkedListNode<SegmentFile> Node { get; }

    /// <summary>Whether the owner has closed the file.</summary>
    internal bool IsClosed => _closed;

    internal bool IsOpen => Volatile.Read(ref _users) != NotOpen;

    /// <summary>Creates the file with the given length, or changes the length of an existing one, and leaves it closed.</summary>
    public void Create(long length)
    {
        lock (_changing)
        {
            using IDiskFile file = _files.Open(_path, create: true);
            _isThere = true;
            if (length > 0 || file.Length > 0)
            {
                file.SetLength(length);
            }
        }
    }

    /// <summary>Opens the file for its owner, and creates it if it has never existed. The result must be disposed soon.</summary>
    /// <exception cref="ObjectDisposedException">The owner has closed the file.</exception>
    public Use Open() => TryAcquire(out IDiskFile file) ? new Use(this, file) : throw new ObjectDisposedException(Path);

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        using Use use = Open();
        use.File.Write(bytes, position);
    }

    public void SetLength(long length)
    {
        using Use use = Open();
        use.File.SetLength(length);
    }

    /// <summary>Makes what has been written durable. Does nothing if the owner has closed the file.</summary>
    public void Sync(LogSyncer syncer)
    {
        if (TryAcquire(out IDiskFile file))
        {
            try
            {
                syncer.Sync(file, Path);
            }
            finally
            {
                Release();
            }
        }
    }

    /// <summary>Keeps the file open until <see cref="Release"/>. Returns false if its owner has closed it.</summary>
    public bool TryAcquire(out IDiskFile file)
    {
        while (!_closed)
        {
            int users = Volatile.Read(ref _users);
            if (users == NotOpen)
            {
                if (TryOpen())
                {
                    file = _file!;
                    _files.Opened(this);
                    return true;
                }
            }
            else if (Interlocked.CompareExchange(ref _users, users + 1, users) == users)
            {
                if (!_usedLately)
                {
                    _usedLately = true;
                }

                file = _file!;
                return true;
            }
        }

        file = null!;
        return false;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0 && _closed)
        {
            CloseIfIdle();
        }
    }

    /// <summary>Closes the file for its owner. Nobody can acquire it after that, and the last user closes the handle.</summary>
    public void Close()
    {
        _closed = true;
        CloseIfIdle();
    }

    /// <summary>Closes the handle if nobody uses it. The next user opens the file again.</summary>
    public void CloseIfIdle()
    {
        IDiskFile? file;
        lock (_changing)
        {
            if (!TryTake(out file))
            {
                return;
            }
        }

        file!.Dispose();
        _files.Closed(this);
    }

    public void MoveTo(string path)
    {
        lock (_changing)
        {
            if (_files.Disk.FileExists(_path))
            {
                _files.Disk.MoveFile(_path, path);
            }

            Volatile.Write(ref _path, path);
        }
    }

    /// <summary>
    /// Renames the file to end with <c>.deleted</c>. It gets a number too if an earlier compaction has left a file of that name, which may still be open:
    /// Windows does not replace an open file.
    /// </summary>
    public void MarkDeleted()
    {
        lock (_changing)
        {
            string path = _path + LogFileNames.Deleted;
            for (int number = 1; _files.Disk.FileExists(path); number++)
            {
                path = $"{_path}.{number}{LogFileNames.Deleted}";
            }

            MoveTo(path);
        }
    }

    /// <summary>Gives the file to a new owner under another name, and closes it. Returns false if it does not exist.</summary>
    public bool TryReuseAs(string path)
    {
        lock (_changing)
        {
            if (!Exists)
            {
                return false;
            }

            _files.Disk.MoveFile(_path, path);
            Close();
            return true;
        }
    }

    /// <summary>Makes other threads wait before they open the file, until this thread calls <see cref="AllowOpening"/>.</summary>
    public void BlockOpening() => _changing.Enter();

    public void AllowOpening() => _changing.Exit();

    /// <summary>Called when the directory of the file has been renamed.</summary>
    public void RelocateTo(string directory)
    {
        lock (_changing)
        {
            Volatile.Write(ref _path, System.IO.Path.Combine(directory, System.IO.Path.GetFileName(_path)));
        }
    }

    public void Delete()
    {
        lock (_changing)
        {
            if (IsOpen && !_path.EndsWith(LogFileNames.Deleted, StringComparison.Ordinal))
            {
                FreeName();
            }

            _files.Disk.DeleteFile(_path);
        }
    }

    /// <summary>Deletes a file that nobody uses. Its next user creates it again.</summary>
    public void Discard()
    {
        CloseIfIdle();
        lock (_changing)
        {
            _files.Disk.DeleteFile(_path);
            _isThere = false;
        }
    }

    /// <summary>
    /// Hands over the open file, which the caller must close. Returns false if it is in use or has been used since the last call, and
    /// true without a file if it is not open at all.
    /// </summary>
    internal bool TryTakeIdle(out IDiskFile? file)
    {
        file = null;
        if (_usedLately)
        {
            _usedLately = false;
            return false;
        }

        // If another thread holds the lock, it is probably opening the file to use it.
        if (!_changing.TryEnter())
        {
            return false;
        }

        try
        {
            return TryTake(out file) || !IsOpen;
        }
        finally
        {
            _changing.Exit();
        }
    }

    /// <summary>Some versions of Windows keep the name of a deleted file taken until it is closed, and a new segment may need that name at once.</summary>
    private void FreeName()
    {
        try
        {
            MarkDeleted();
        }
        catch (IOException failure) when (failure.IsDiskFull())
        {
            // Deleting needs no space, and must not fail for the lack of it.
        }
    }

    /// <summary>Takes the open file. Returns false if it is in use or not open.</summary>
    private bool TryTake(out IDiskFile? file)
    {
        bool idle = Interlocked.CompareExchange(ref _users, NotOpen, 0) == 0;
        file = idle ? _file : null;
        if (idle)
        {
            _file = null;
        }

        return idle;
    }

    /// <summary>Opens the file for its first user. Returns false if another thread was faster or the owner has closed the file.</summary>
    private bool TryOpen()
    {
        if (_closed || IsOpen)
        {
            return false;
        }

        // Done before taking the lock, which a rename of the directory may hold for a long time.
        DiskWaits.Announce();
        lock (_changing)
        {
            if (_closed || IsOpen)
            {
                return false;
            }

            // Never create a file that has existed before. If it is gone, the disk is at fault, and an empty file in its place would hide that.
            _file = _files.Open(_path, create: !_isThere);
            _isThere = true;
            Volatile.Write(ref _users, 1);
            return true;
        }
    }

    /// <summary>Keeps the file open until this is disposed.</summary>
    public readonly ref struct Use(SegmentFile owner, IDiskFile file)
    {
        public IDiskFile File { get; } = file;

        public void Dispose() => owner.Release();
    }
}
