using Barnabas.Threading;

namespace Barnabas.Storage.Disk;

/// <summary>
/// Retries an operation that Windows or a share refuses because a file is open, usually in a virus scanner and only for a moment. Waits for up to <see cref="MaxWait"/>,
/// unless the calling thread has set another limit with <see cref="Within"/>. Thread-safe.
/// </summary>
/// <param name="sleep">Blocks the thread between two attempts.</param>
internal sealed class InUseRetry(Action<TimeSpan> sleep)
{
    public const int AccessDenied = unchecked((int)0x80070005);
    public const int SharingViolation = unchecked((int)0x80070020);
    public const int DirectoryNotEmpty = unchecked((int)0x80070091);
    private const int LockViolation = unchecked((int)0x80070021);
    private const int UserMappedFile = unchecked((int)0x800704C8);
    private const int UnixAccessDenied = 13;
    private const int UnixBusy = 16;
    private const int MaxBackoffMs = 100;

    private static readonly int UnixNotEmpty = OperatingSystem.IsLinux() ? 39 : 66;

    [ThreadStatic]
    private static Limit? _limit;

    /// <summary>For work that cannot be deferred.</summary>
    public static TimeSpan MaxWait { get; } = TimeSpan.FromSeconds(30);

    /// <summary>For work that is retried later anyway.</summary>
    public static TimeSpan Brief { get; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Sets the limit for each operation of this thread until the scope is disposed, which must happen on the same thread.</summary>
    /// <param name="limit">How long to retry.</param>
    /// <param name="beforeRetry">Closes this process's own files that may block the operation.</param>
    /// <param name="beforeBackoff">Releases locks that the users of those files may be waiting for.</param>
    public static Scope Within(TimeSpan limit, Action? beforeRetry = null, Action? beforeBackoff = null)
    {
        var scope = new Scope(_limit);
        _limit = new(limit, beforeRetry, beforeBackoff);
        return scope;
    }

    /// <summary>Opens a file. "Access denied" is not retried here, because it means missing permissions.</summary>
    /// <exception cref="FileInUseException">The file was still in use when the timeout expired.</exception>
    public T Open<T>(string path, Func<T> open) => Run(path, open, static code => code is SharingViolation or LockViolation or UserMappedFile);

    /// <summary>Renames, replaces or deletes. Windows reports an open target, or an open file in a directory, as "access denied".</summary>
    /// <exception cref="FileInUseException">A file was still in use when the timeout expired.</exception>
    public void Change(string path, Action change) => Change(path, change, IsInUseOnWindows);

    /// <summary>A Windows share that is mounted on Unix refuses to rename a directory with an open file too.</summary>
    /// <exception cref="FileInUseException">A file was still in use when the timeout expired.</exception>
    public void MoveDirectory(string path, Action move) =>
        Change(path, move, static code => IsInUseOnWindows(code) || code is UnixAccessDenied or UnixBusy);

    /// <summary>NFS and SMB keep a deleted file in its directory until it is closed.</summary>
    /// <exception cref="FileInUseException">A file was still in use when the timeout expired.</exception>
    public void DeleteDirectory(string path, Action delete) => Change(
        path, delete, static code => code == UnixBusy || code == UnixNotEmpty || (OperatingSystem.IsWindows() && IsInUseOnWindows(code)));

    private static bool IsInUseOnWindows(int code) =>
        code is SharingViolation or LockViolation or UserMappedFile or AccessDenied or DirectoryNotEmpty;

    private void Change(string path, Action change, Func<int, bool> isInUse) => Run(
        path,
        () =>
        {
            change();
            return true;
        },
        isInUse);

    private T Run<T>(string path, Func<T> operation, Func<int, bool> isInUse)
    {
        Limit limit = _limit ?? new(MaxWait, null);
        TimeSpan waited = TimeSpan.Zero;
        for (int failures = 1; ; failures++)
        {
            try
            {
                return operation();
            }
            catch (Exception refusal) when (refusal is IOException or UnauthorizedAccessException && isInUse(refusal.HResult))
            {
                if (waited >= limit.Duration)
                {
                    throw new FileInUseException(path, refusal);
                }
            }

            var backoff = TimeSpan.FromMilliseconds(ExponentialBackoff.After(failures, first: 1, MaxBackoffMs));
            limit.BeforeBackoff?.Invoke();
            try
            {
                sleep(backoff);
            }
            finally
            {
                limit.BeforeRetry?.Invoke();
            }

            waited += backoff;
        }
    }

    public readonly record struct Limit(TimeSpan Duration, Action? BeforeRetry, Action? BeforeBackoff = null);

    public readonly ref struct Scope(Limit? before)
    {
        public void Dispose() => _limit = before;
    }
}
