namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>
/// A file system in memory that shows its <see cref="DiskState"/> after each step, and can fail any step. It assumes no more of a disk than the storage's
/// design does. For one thread.
/// </summary>
internal sealed class CrashDisk(DiskState state) : InodeDisk([.. state.Inodes])
{
    private readonly Dictionary<int, long> _modified = [];
    private readonly HashSet<string> _locks = [];
    private Fault _fault;

    /// <summary>The steps since <see cref="Begin"/>, including those that failed.</summary>
    public List<Step> Steps { get; } = [];

    /// <summary>Called after each step that has changed something.</summary>
    public Action? OnStep { get; set; }

    /// <summary>Called with the path before a file is synced. Meanwhile, other threads could do anything.</summary>
    public Action<string>? BeforeSync { get; set; }

    public Action? BeforeWrite { get; set; }

    /// <summary>Whether the process was killed, so that nothing reaches the disk any more.</summary>
    public bool IsCutOff { get; private set; }

    public DiskState State => new([.. Inodes]);

    /// <summary>Begins to count the steps of an operation.</summary>
    public void Begin(Fault fault)
    {
        Steps.Clear();
        _fault = fault;
    }

    public void CutOff() => IsCutOff = true;

    public override long LastModified(string path) => _modified.GetValueOrDefault(FileAt(path), Support.Batch.Time);

    public override void SetLastModified(string path, long milliseconds) => _modified[FileAt(path)] = milliseconds;

    public override IDisposable? TryLock(string path) => _locks.Add(path) ? new HeldLock(_locks, path) : null;

    protected override Inode NewFile() => FileInode.Empty;

    protected override byte[] BytesOf(int file) => FileOf(file).Bytes;

    protected override void Write(int file, string path, ReadOnlySpan<byte> bytes, int position)
    {
        BeforeWrite?.Invoke();
        IOException? failure = FailureOf(new Step(StepKind.Write, path, NeedsSpace: position + bytes.Length > FileOf(file).Bytes.Length));
        ReadOnlySpan<byte> written = failure is null ? bytes : bytes[..(bytes.Length / 2)];
        if (!IsCutOff && !written.IsEmpty)
        {
            Replace(file, FileOf(file).Written(written, position));
        }

        if (failure is not null)
        {
            throw failure;
        }
    }

    protected override void SetLength(int file, string path, int length) =>
        Take(new Step(StepKind.SetLength, path, NeedsSpace: length > BytesOf(file).Length), () => Inodes[file] = FileOf(file).WithLength(length));

    protected override void Sync(int file, string path)
    {
        BeforeSync?.Invoke(path);
        IOException? failure = FailureOf(new Step(StepKind.SyncFile, path, NeedsSpace: false));
        if (!IsCutOff)
        {
            Replace(file, failure is null ? FileOf(file).Synced() : FileOf(file).AfterFailedSync());
        }

        if (failure is not null)
        {
            throw failure;
        }
    }

    protected override void Take(Step step, Action change)
    {
        if (FailureOf(step) is { } failure)
        {
            throw failure;
        }

        change();
        OnStep?.Invoke();
    }

    private IOException? FailureOf(Step step)
    {
        Steps.Add(step);
        IsCutOff |= _fault.Kind == FaultKind.Kill && Steps.Count == _fault.Step;
        if (IsCutOff || (_fault.Kind == FaultKind.IoError && Steps.Count == _fault.Step))
        {
            return new IOException("Input/output error", IoError);
        }

        bool isFull = _fault.Kind == FaultKind.NoSpace && Steps.Count >= _fault.Step;
        bool isRefused = _fault.Kind == FaultKind.NoSpaceOnce && Steps.Count == _fault.Step;
        return isRefused || (isFull && step.NeedsSpace) ? new IOException("No space left on device", NoSpace) : null;
    }

    private void Replace(int number, Inode inode)
    {
        Inodes[number] = inode;
        OnStep?.Invoke();
    }

    private FileInode FileOf(int number) => (FileInode)Inodes[number];

    private sealed class HeldLock(HashSet<string> locks, string path) : IDisposable
    {
        public void Dispose() => locks.Remove(path);
    }
}
