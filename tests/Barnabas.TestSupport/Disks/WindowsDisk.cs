using Barnabas.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Tests;

/// <summary>
/// Puts the rules of Windows on top of any disk, and retries refusals as <see cref="FileDisk"/> does there, but in no real time. Names ignore case, and some
/// are reserved. An open file can be renamed or deleted, but it cannot be replaced, it keeps its name taken until it is closed, and its directory can be
/// neither renamed nor deleted. A file that another program holds cannot be renamed or deleted at all. Thread-safe.
/// </summary>
internal sealed class WindowsDisk : IDisk
{
    private const int InvalidName = unchecked((int)0x8007007B);

    private static readonly string[] Devices = ["CON", "PRN", "AUX", "NUL", .. Enumerable.Range(1, 9).SelectMany(static n => new[] { $"COM{n}", $"LPT{n}" })];

    private readonly IDisk _disk;
    private readonly InUseRetry _retry;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Usage> _used = new(StringComparer.OrdinalIgnoreCase);
    private long _sleptTicks;

    public WindowsDisk(IDisk disk) => (_disk, _retry) = (disk, new(pause => Interlocked.Add(ref _sleptTicks, pause.Ticks)));

    /// <summary>If set, a virus scanner holds some of the files that were written and closed, for up to 100 ms.</summary>
    public Random? Scanner { get; init; }

    /// <summary>Time passes for the scanner on this clock, and while an operation waits. A jump of the wall clock does not count.</summary>
    public TimeProvider? Time { get; init; }

    /// <summary>How long operations have waited for files, all together.</summary>
    public TimeSpan Waited => TimeSpan.FromTicks(Interlocked.Read(ref _sleptTicks));

    private long Now => Waited.Ticks + (Time?.GetElapsedTime(0).Ticks ?? 0);

    /// <summary>Another program holds a file for this long, or without a duration until <see cref="Release"/>.</summary>
    public void Hold(string path, TimeSpan? duration = null)
    {
        lock (_gate)
        {
            UsageOf(path).HeldUntil = Now + duration?.Ticks ?? long.MaxValue;
        }
    }

    public void Release(string path) => Hold(path, TimeSpan.Zero);

    public IDiskFile Open(string path, bool create) => _retry.Open(path, () =>
    {
        lock (_gate)
        {
            RefuseIf(IsDeletePending(path), path, InUseRetry.AccessDenied);
            IDiskFile file = _disk.Open(create ? Allowed(FilePath(path)) : FilePath(path), create);
            Usage usage = UsageOf(path);
            usage.Handles++;
            return new OpenFile(this, usage, file);
        }
    });

    public bool FileExists(string path)
    {
        lock (_gate)
        {
            return IsDeletePending(path) || _disk.FileExists(FilePath(path));
        }
    }

    public long FileLength(string path) => _disk.FileLength(FilePath(path));

    public long LastModified(string path) => _disk.LastModified(FilePath(path));

    public void SetLastModified(string path, long milliseconds) => _disk.SetLastModified(FilePath(path), milliseconds);

    public void DeleteFile(string path) => Change(path, () =>
    {
        RefuseIfHeld(path);
        _disk.DeleteFile(FilePath(path));
        if (_used.GetValueOrDefault(path) is { Handles: > 0 } usage)
        {
            usage.IsDeleted = true;
        }
    });

    public void MoveFile(string from, string to) => Change(from, () =>
    {
        RefuseIfHeld(from);
        RefuseIf(_used.TryGetValue(to, out Usage? target) && IsBusy(target), to, InUseRetry.AccessDenied);
        _disk.MoveFile(FilePath(from), Allowed(FilePath(to)));
        _used.Remove(to);
        if (_used.Remove(from, out Usage? usage))
        {
            _used[to] = usage;
        }
    });

    public bool DirectoryExists(string path) => _disk.DirectoryExists(DirectoryPath(path));

    public void CreateDirectory(string path) => _disk.CreateDirectory(Allowed(DirectoryPath(path)));

    public void MoveDirectory(string from, string to) => Change(from, () =>
    {
        RefuseIf(HasBusyFile(from), from, InUseRetry.AccessDenied);
        RefuseIf(DirectoryExists(to), to, unchecked((int)0x800700B7));
        _disk.MoveDirectory(DirectoryPath(from), Allowed(to));
    });

    public void DeleteDirectory(string path) => Change(path, () =>
    {
        RefuseIf(HasBusyFile(path), path, InUseRetry.DirectoryNotEmpty);
        _disk.DeleteDirectory(DirectoryPath(path));
    });

    public string[] Files(string directory) => _disk.Files(DirectoryPath(directory));

    public string[] Directories(string directory) => _disk.Directories(DirectoryPath(directory));

    public IDisposable? TryLock(string path) => _disk.TryLock(FilePath(path));

    public (long Total, long Usable) Space(string path) => _disk.Space(DirectoryPath(path));

    public void SyncDirectory(string path) => _disk.SyncDirectory(DirectoryPath(path));

    private static void RefuseIf(bool isRefused, string path, int error)
    {
        if (isRefused)
        {
            throw new IOException($"Windows refuses access to '{path}' with error {error & 0xFFFF}.", error);
        }
    }

    private static string Allowed(string path)
    {
        string name = Path.GetFileName(path);
        RefuseIf(name.EndsWith('.') || Devices.Contains(name.Split('.')[0], StringComparer.OrdinalIgnoreCase), path, InvalidName);
        return path;
    }

    private static string Existing(string parent, string name, string[] names) =>
        Path.Combine(parent, Array.Find(names, other => other.Equals(name, StringComparison.OrdinalIgnoreCase)) ?? name);

    /// <summary>The path as the disk below spells it.</summary>
    private string DirectoryPath(string path)
    {
        if (_disk.DirectoryExists(path) || Path.GetDirectoryName(path) is not { Length: > 0 } parent)
        {
            return path;
        }

        parent = DirectoryPath(parent);
        return Existing(parent, Path.GetFileName(path), _disk.DirectoryExists(parent) ? _disk.Directories(parent) : []);
    }

    /// <summary>The product names all its files in lower case, so only other names cost a search.</summary>
    private string FilePath(string path)
    {
        (string parent, string name) = (DirectoryPath(Path.GetDirectoryName(path)!), Path.GetFileName(path));
        return Existing(parent, name, name.Any(char.IsUpper) && _disk.DirectoryExists(parent) ? _disk.Files(parent) : []);
    }

    private void Change(string path, Action change) => _retry.Change(path, () =>
    {
        lock (_gate)
        {
            change();
        }
    });

    private void RefuseIfHeld(string path)
    {
        RefuseIf(IsDeletePending(path), path, InUseRetry.AccessDenied);
        RefuseIf(_used.GetValueOrDefault(path)?.HeldUntil > Now, path, InUseRetry.SharingViolation);
    }

    private bool IsDeletePending(string path) => _used.GetValueOrDefault(path) is { IsDeleted: true };

    private bool IsBusy(Usage usage) => usage.Handles > 0 || usage.HeldUntil > Now;

    private bool HasBusyFile(string directory) =>
        _used.Any(pair => IsBusy(pair.Value) && pair.Key.StartsWith(directory + Path.DirectorySeparatorChar, StringComparison.OrdinalIgnoreCase));

    private Usage UsageOf(string path) => _used.GetValueOrDefault(path) ?? (_used[path] = new());

    private void OnClosed(Usage usage, bool wasWritten)
    {
        lock (_gate)
        {
            usage.Handles--;
            if (wasWritten && !usage.IsDeleted && Scanner?.Next(3) == 0)
            {
                usage.HeldUntil = Math.Max(usage.HeldUntil, Now + (Scanner.Next(1, 100) * TimeSpan.TicksPerMillisecond));
            }

            usage.IsDeleted &= usage.Handles > 0;
        }
    }

    private sealed class Usage
    {
        public int Handles { get; set; }

        public long HeldUntil { get; set; }

        public bool IsDeleted { get; set; }
    }

    private sealed class OpenFile(WindowsDisk disk, Usage usage, IDiskFile file) : IDiskFile
    {
        private bool _wasWritten;
        private int _disposed;

        public SafeFileHandle? Handle => file.Handle;

        public long Length => file.Length;

        public int Read(Span<byte> destination, long position) => file.Read(destination, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            _wasWritten = true;
            file.Write(bytes, position);
        }

        public void SetLength(long length) => file.SetLength(length);

        public void Flush() => file.Flush();

        public bool IsCached(long position, int length) => file.IsCached(position, length);

        public void StartWriteBack(long position, long length) => file.StartWriteBack(position, length);

        public void DropFromCache(long position, long length) => file.DropFromCache(position, length);

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _disposed, 1) == 0)
            {
                file.Dispose();
                disk.OnClosed(usage, _wasWritten);
            }
        }
    }
}
